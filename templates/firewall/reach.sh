# shellcheck shell=sh
# Prints which connections work from this node, as lines of key=value: Reach in core/closed_ports.py.
#   own     this node's address
#   peers   the addresses of the other nodes
#   ports   the TCP ports to try
#   seconds the time for each connection
if grep -qs '^ENABLED=yes' /etc/ufw/ufw.conf; then echo ufw=yes; fi

ss -Hltn | while read -r _ _ _ socket _; do
  case ${socket%:*} in
    '*' | 0.0.0.0 | '[::]' | "$own" | "[$own]") echo "listening=${socket##*:}" ;;
  esac
done

for peer in $peers; do
  for port in $ports; do
    { timeout "$seconds" bash -c ": </dev/tcp/$peer/$port" 2>/dev/null || echo "failed=$peer $port"; } &
  done
done
wait
