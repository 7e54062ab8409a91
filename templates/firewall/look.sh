# shellcheck shell=sh
# Prints this node's firewall, as lines of key=value: State in core/firewall.py.
#   peers   the addresses of all nodes
for file in "$rules" "$loader" "$unit_file"; do
  [ ! -e "$file" ] || echo "file=$(sha256sum "$file")"
done
if has_table; then
  echo table=yes
  if [ -L "$unit_link" ] && [ "$(unit_state "$unit")" = active ]; then echo active=yes; fi
  nft list chain inet "$table" input |
    sed -n -e 's/.*tcp dport \(.*\) reject .*/closed=\1/p' -e 's/.* jump incoming$/closes_services=yes/p'
fi

# The protocol, the address with the port, and the unit of each socket on which one of our units waits.
ss --no-header --listening --numeric --tcp --udp --cgroup |
  awk '$5 !~ /^(127\.|\[::1\]|\[::ffff:127\.)/ && match($0, /sirikata-[^ \/]+\.service/) {
    print "socket=" $1, $5, substr($0, RSTART, RLENGTH)
  }'

# A host with several addresses may connect from another one than its address in the cluster.
for peer in $peers; do
  ip -oneline route get "$peer" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/source=\1/p'
done
