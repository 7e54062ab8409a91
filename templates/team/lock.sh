# shellcheck shell=sh
# Holds this machine's part of the cluster's lock until standard input ends or is silent, and saves the records that it brings.
#   folder     of the lock and the record
#   cluster    the cluster's id
#   marker     a file that must contain that id; empty for machines that were booted for the cluster
#   home       tells the caller's home from all others
#   holder     who asks, for other callers
#   revision   that of the caller's record
#   seconds    of silence after which the lock expires
# Prints `stranger`, `busy HOLDER`, or `locked REVISION` with the record if that is newer than the caller's.
# Then each line of input is empty, or `REVISION BYTES` before a record, which is answered by `saved` or `failed`.
is_member() {
  [ -z "$marker" ] || { [ "$(head -n 1 "$marker" 2>/dev/null)" = "$cluster" ] && [ ! -e "${marker%/*}/leaving" ]; }
}
save() {
  { echo "$1" && timeout "$seconds" head -c "$2" 9<&-; } >"$folder/record.new" || return 1
  [ "$(tail -n +2 "$folder/record.new" | wc -c)" = "$2" ] || return 1
  sync "$folder/record.new" && mv -f "$folder/record.new" "$folder/record" && sync "$folder"
}

if ! is_member; then
  echo stranger
  exit 0
fi
(umask 022 && mkdir -p "${folder%/*}")
umask 077
mkdir -p "$folder"
exec 9<"$folder"
if ! flock -n 9; then
  read -r other_home other_process _ <"$folder/holder" || other_home=
  # A home runs one command at a time, so its earlier command has ended.  Other callers get their answer at once: a late one
  # would look like a dead machine.
  patience=0
  if [ "$other_home" = "$home" ]; then
    kill "$other_process" 2>/dev/null || :
    patience=10
  fi
  if ! flock -w "$patience" 9; then
    echo "busy $(cut -d ' ' -f 3- "$folder/holder" 2>/dev/null)"
    exit 0
  fi
fi
# $$ is the shell that has started this one.  A full disk must not prevent a repair.
read -r process _ </proc/self/stat
echo "$home $process $holder" >"$folder/holder" || :

present=$(head -n 1 "$folder/record" 2>/dev/null || :)
case $present in '' | *[!0-9]*) present=0 ;; esac
if [ "$present" -gt "$revision" ]; then
  echo "locked $present $(tail -n +2 "$folder/record")"
else
  echo "locked $present"
fi

# shellcheck disable=SC2016  # for the inner shell
while line=$(exec timeout "$seconds" sh -c 'read -r line && echo "$line"' 9<&-); do
  if [ -z "$line" ]; then continue; fi
  if is_member && save "${line% *}" "${line#* }"; then
    echo saved
  else
    echo failed
    exit 0
  fi
done
