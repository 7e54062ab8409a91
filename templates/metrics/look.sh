# shellcheck shell=sh
# Prints what this node has of the exporters, as lines of key=value: State in core/metrics/state.py.
#   packages   those that it should have; none: metrics are off
for package in $packages; do
  [ ! -e "$(guard "$package")" ] || continue
  [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" != installed ] || echo "installed=$package"
done

set -- -e 'no such process'
for file in "$units"/sirikata-exporter-*.service; do
  [ -e "$file" ] || continue
  unit=${file##*/}
  echo "file=$(sha256sum "$file")"
  if [ -L "$units/multi-user.target.wants/$unit" ] && [ "$(unit_state "$unit")" = active ]; then echo "running=$unit"; fi
  set -- "$@" -e "$(process "$unit")"
done
[ -z "$packages" ] || ss -Hltnp | grep -vF "$@" | awk '{ print "foreign=" $4 }'
