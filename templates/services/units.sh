# shellcheck shell=sh
# Prints the paths that match the patterns $groups, below the first of the $roots that is systemd's, and $timers.
for root in $roots; do
  [ -d "$root/system.slice" ] || continue
  # shellcheck disable=SC2086  # patterns
  printf '%s\n' "$root"/$groups $timers
  exit 0
done
fail 'systemd has no control groups'
