# shellcheck shell=sh
# Prints the services that have processes on this node, and the jobs that have their timer.  Fails if that is unknown.
# As in sirikata_node/service/processes.py.
for root in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
  [ -d "$root/system.slice" ] || continue
  printf '%s\n' "$root"/*.slice/sirikata-service-*.service /run/systemd/transient/sirikata-job@*.timer |
    sed -nE 's,.*/sirikata-(service-|job@)([^*]+)[.](service|timer)$,\2,p'
  exit 0
done
fail 'systemd has no control groups'
