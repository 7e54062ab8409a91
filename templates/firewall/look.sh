# shellcheck shell=sh
# Prints this node's firewall, as lines of key=value: State in core/firewall.py.
#   peers   the addresses of all nodes
for file in "$rules" "$unit_file"; do
  [ ! -e "$file" ] || echo "file=$(sha256sum "$file")"
done
if has_table; then
  echo table=yes
  if [ -L "$unit_link" ] && [ "$(unit_state "$unit")" = active ]; then echo active=yes; fi
fi

# A host with several addresses may connect from another one than its address in the cluster.
for peer in $peers; do
  ip -oneline route get "$peer" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/source=\1/p'
done
