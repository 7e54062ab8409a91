# shellcheck shell=sh
# Stops an unconverted server.  A standby uses its new data directory from now on, if $swap is set.
# Clients wait from here on, so the script runs to its end even if the command is interrupted.
trap '' HUP INT TERM PIPE
if control status >/dev/null 2>&1; then control -s -w -t 600 -m fast stop; fi
if [ "$swap" ] && [ -e "$data.new/standby.signal" ]; then
  # It has acknowledged writes that the new one has yet to receive.
  [ ! -e "$data" ] || mv -T "$data" "$data.old"
  mv -T "$data.new" "$data"
fi
