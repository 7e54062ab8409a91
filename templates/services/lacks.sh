# shellcheck shell=sh
# Prints those of the lines in $needs that this node lacks: KIND VALUE.
first_line() { head -c 256 -- "$1" 2>/dev/null | head -n 1; }
printf '%s\n' "$needs" | while IFS=' ' read -r kind value; do
  case $kind in
    program) [ -x "$value" ] ;;
    bom) ! first_line "$value" | LC_ALL=C grep -aq "^$(printf '\357\273\277')#!" ;;
    # Some interpreters ignore a carriage return after their options.
    crlf) ! first_line "$value" | LC_ALL=C grep -aEq "^#! *([^ ]*/env +)?[^ ]+$(printf '\r')\$" ;;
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
