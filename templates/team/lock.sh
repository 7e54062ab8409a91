# shellcheck shell=sh
# Holds this machine's part of the cluster's lock until standard input ends or is silent, and saves the records that it brings.
#   folder     of the lock and the record
#   cluster    the cluster's id
#   marker     a file that must contain that id; empty for machines that were booted for the cluster
#   home       tells the caller's home from all others
#   holder     who asks, for other callers
#   revision   that of the caller's record
#   seconds    of silence after which the lock expires
#   application  that the caller deploys; `takes_over`: it has asked another deployment of it to stop
# Prints `stranger`, `busy HOLDER`, `aside HOLDER`, or `locked REVISION[,APPLICATION]...` with the record if that is newer than the caller's.
# Then each line of input is empty, or one of these:
#   REVISION BYTES   before a record, which is answered by `saved` or `failed`
#   aside            exchanges the lock for that of the application, and is answered by `aside`
#   stop?            is answered by the rollback that has just asked to take over, or by an empty line
#   yield?           the same for a rollback of another application, which waits for the lock
is_member() {
  [ -z "$marker" ] || { [ "$(head -n 1 "$marker" 2>/dev/null)" = "$cluster" ] && [ ! -e "${marker%/*}/leaving" ]; }
}
rollback_in() {
  find "$folder" "$@" -newermt '5 seconds ago' -exec cat {} + 2>/dev/null | { read -r rollback || :; echo "$rollback"; }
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
find_deployments
[ -z "$takes_over" ] || rm -f "$folder/stop.$application"
# $$ is the shell that has started this one.  A full disk must not prevent a repair.
read -r process _ </proc/self/stat
echo "$home $process $holder" >"$folder/holder" || :

present=$(head -n 1 "$folder/record" 2>/dev/null || :)
case $present in '' | *[!0-9]*) present=0 ;; esac
if [ "$present" -gt "$revision" ]; then
  echo "locked $present$others $(tail -n +2 "$folder/record")"
else
  echo "locked $present$others"
fi

# shellcheck disable=SC2016  # for the inner shell
while line=$(exec timeout "$seconds" sh -c 'read -r line && echo "$line"' 8<&- 9<&-); do
  if [ -z "$line" ]; then continue; fi
  if [ "$line" = aside ]; then
    exec 8>"$folder/deploying.$application"
    flock 8
    echo "$holder" >&8
    exec 9<&-
    echo aside
  elif [ "$line" = 'stop?' ]; then
    rollback_in -name "stop.$application"
  elif [ "$line" = 'yield?' ]; then
    rollback_in -name 'stop.*' ! -name "stop.$application"
  elif is_member && save "${line% *}" "${line#* }"; then
    echo saved
  else
    echo failed
    exit 0
  fi
done
