# shellcheck shell=sh
# Prints those of the lines in $needs that this node lacks: KIND VALUE.
printf '%s\n' "$needs" | while IFS=' ' read -r kind value; do
  case $kind in
    program) [ -x "$value" ] ;;
    agent) [ -x "/usr/lib/ocf/resource.d/$(echo "${value#ocf:}" | tr : /)" ] ;;
    unit) systemctl cat -- "$value" >/dev/null 2>&1 ;;
    user) id -- "$value" >/dev/null 2>&1 ;;
    cwd) [ -d "$value" ] ;;
    timezone) [ -f "/usr/share/zoneinfo/$value" ] ;;
    release) [ -e "/opt/sirikata-cluster/releases/$value.ready" ] ;;
    secrets) [ -e "/etc/sirikata-cluster/secrets/$value" ] ;;
    sirikata) [ "$(readlink /opt/sirikata/current)" = "/opt/sirikata/versions/$value" ] && [ -d /opt/sirikata/current ] ;;
    software) [ "$(cat /etc/sirikata-cluster/software 2>/dev/null)" = "$value" ] ;;
    cpu) grep -qsw cpu /sys/fs/cgroup/cgroup.controllers ;;
  esac || printf '%s %s\n' "$kind" "$value"
done
