# shellcheck shell=sh
# Prints `busy HOLDER` if a command holds the lock in $folder; else `free REVISION`, with the record if it is newer than $revision.
# The lock of the caller's own $home does not count.
if [ -d "$folder" ] && ! flock -s -n "$folder" true; then
  read -r other_home _ holder <"$folder/holder" || other_home='' holder=''
  if [ "$other_home" != "$home" ] && [ -n "$home" ]; then
    echo "busy $holder"
    exit 0
  fi
fi
others=
[ -z "$home" ] || find_deployments
present=$(head -n 1 "$folder/record" 2>/dev/null || :)
case $present in '' | *[!0-9]*) present=0 ;; esac
if [ "$present" -gt "$revision" ]; then
  echo "free $present$others $(tail -n +2 "$folder/record")"
else
  echo "free $present$others"
fi
