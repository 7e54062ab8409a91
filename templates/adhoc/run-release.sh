# shellcheck shell=sh
# Releases a member; any other host stays as it is.
#   program   the path of what join.sh left on it
#   text      the present text of that program, which also knows what later versions have installed
#   before    the folder with the host's recorded state
[ -e "$program" ] || exit 0
# A record without this unit lacks places that the present program would clear.
if grep -qs '^corosync-qnetd ' "$before/units"; then
  umask 077
  printf '%s' "$text" >"$program.new"
  sync "$program.new"
  mv -f "$program.new" "$program"
fi
exec sh "$program"
