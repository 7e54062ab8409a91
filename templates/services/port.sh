# shellcheck shell=sh
# Prints the lowest TCP port on which the processes of the service's $unit accept connections from outside.
set -- /sys/fs/cgroup/*.slice/"$unit"/cgroup.procs
procs=$1
[ -r "$procs" ] || exit 0
ss -Hltnp | grep -E "pid=($(paste -sd '|' "$procs"))," |
  awk '$4 !~ /^(127\.|\[::1\])/ { sub(/.*:/, "", $4); print $4 }' | sort -n | head -n 1
