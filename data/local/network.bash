# shellcheck shell=bash
# The network of a cluster: a switch in a network namespace of its own, and a cable from it to this host.
# In the host's namespace, its firewall would filter the traffic between machines (Docker enables that for every bridge of
# the host, and drops it); a new namespace has no firewall.
# This host routes for no machine, so clusters cannot reach each other.  Sourced by `machine`.
# A second network of a cluster has nothing but its machines in it, so that its addresses are the same in every cluster.
# RFC 5737 keeps them for documentation: no network that a machine could have to reach has them.
readonly SECOND_PREFIX=198.51.100

# network_prefix N: prints the first three octets of /24 network N of 198.18.0.0/15.
network_prefix() { printf '198.%d.%d' $((18 + $1 / 256)) $(($1 % 256)); }

network_switch() { printf 'sirikata-%s' "$1"; }

# network_number CLUSTER: prints its number; fails if it has none.  An allocation is a symbolic link N -> cluster: atomic.
network_number() {
  local number cluster
  while read -r number cluster; do
    if [[ $cluster == "$1" ]]; then
      printf '%s\n' "$number"
      return 0
    fi
  done < <(find "$STATE/networks" -mindepth 1 -maxdepth 1 -type l -printf '%f %l\n' 2>/dev/null)
  return 1
}

# network_taken PREFIX/24: whether this host already has a route to it or to a part of it.  Default routes, even those that
# a VPN splits in two, do not count.
network_taken() {
  {
    ip -4 route show table all to match "$1"
    ip -4 route show table all to root "$1"
  } 2>/dev/null | awk '
    { dest = ($1 ~ /^(unicast|local|broadcast|multicast|anycast|blackhole|unreachable|prohibit|throw)$/) ? $2 : $1 }
    dest == "default" { next }
    { n = split(dest, part, "/"); if (n == 2 && part[2] < 8) next; found = 1 }
    END { exit !found }'
}

# network_allocate CLUSTER: prints its number, a new one if it has none.
network_allocate() {
  local cluster=$1 number
  network_number "$cluster" && return
  lock 7 exclusive "$RUN/locks/networks"
  mkdir -p "$STATE/networks"
  for ((number = 0; number < 512; number++)); do
    if [[ -L $STATE/networks/$number ]] || network_taken "$(network_prefix "$number").0/24"; then continue; fi
    ln -sT "$cluster" "$STATE/networks/$number"
    printf '%s\n' "$number"
    return
  done
  die "all 512 networks of 198.18.0.0/15 are taken"
}

# network_up CLUSTER NUMBER: creates the switch and the host's cable to it, under the cluster's lock.
network_up() {
  local cluster=$1 number=$2 switch cable=skb$2
  switch=$(network_switch "$cluster")
  # The host's end gets its address last: if it has one, the rest is complete.
  if ip -n "$switch" link show dev ports >/dev/null 2>&1 && ip -4 addr show dev "$cable" 2>/dev/null | grep -q " $(network_prefix "$number")\.1/24 "; then return; fi
  network_down "$cluster" "$number"
  ip netns add "$switch"
  ip -n "$switch" link add name ports type bridge stp_state 0 forward_delay 0 mcast_snooping 0
  ip link add "$cable" type veth peer name host netns "$switch"
  ip -n "$switch" link set host master ports
  ip -n "$switch" link set host up
  ip -n "$switch" link set ports up
  ip link set "$cable" up
  ip addr add "$(network_prefix "$number").1/24" dev "$cable"
}

network_down() {
  local cluster=$1 number=$2
  # The link is deleted by name first: with its namespace it would disappear, too, but later.
  if ip link show dev "skb$number" >/dev/null 2>&1; then ip link del "skb$number"; fi
  namespace_del "$(network_switch "$cluster")"
}

# namespace_del NAME: even if `ip netns` left it incomplete.
namespace_del() {
  local file=/run/netns/$1
  [[ -e $file ]] || return 0
  ip netns del "$1" 2>/dev/null || { umount -l "$file" 2>/dev/null || true; rm -f "$file"; }
}

# cable_plug CLUSTER MACHINE ADDRESS: creates a namespace for the machine, and its cables.
cable_plug() {
  ip netns add "sirikata-$1.$2"
  ip -n "sirikata-$1.$2" link set lo up
  cable "$1" "$2" eth0 "$3" ports "p${3##*.}"
  if [[ -e $(second_file "$1") ]]; then second_plug "$1" "$2"; fi
}

# cable CLUSTER MACHINE DEVICE ADDRESS BRIDGE PORT: a cable from that device of the machine to that port of the switch.
cable() {
  local space="sirikata-$1.$2" switch mac
  switch=$(network_switch "$1")
  # The same hardware address at every boot: its neighbours cache it.
  # shellcheck disable=SC2086  # four octets, four arguments
  mac=$(printf '02:00:%02x:%02x:%02x:%02x' ${4//./ })
  ip -n "$switch" link add "$6" type veth peer name "$3" address "$mac" netns "$space"
  ip -n "$space" addr add "$4/24" dev "$3"
  ip -n "$space" link set "$3" up
  ip -n "$switch" link set "$6" master "$5"
  ip -n "$switch" link set "$6" up
}

second_file() { printf '%s/networks/%s.second' "$STATE" "$(network_number "$1")"; }

# second_plug CLUSTER MACHINE: its cable to the second network, unless it has one.
second_plug() {
  local switch host
  switch=$(network_switch "$1")
  host=$(machine_address "$1" "$2")
  host=${host##*.}
  if ip -n "sirikata-$1.$2" link show dev eth1 2>/dev/null | grep -q LOWER_UP; then return; fi
  ip -n "$switch" link del "q$host" 2>/dev/null || true
  ip -n "$switch" link add name second type bridge stp_state 0 forward_delay 0 mcast_snooping 0 2>/dev/null || true
  ip -n "$switch" link set second up
  cable "$1" "$2" eth1 "$SECOND_PREFIX.$host" second "q$host"
}

# cables CLUSTER ADDRESS up|down|del: does that to the cables of the machine with that address, as far as it has them.
cables() {
  local switch port
  switch=$(network_switch "$1")
  [[ -n $2 && -e /run/netns/$switch ]] || return 0
  for port in "p${2##*.}" "q${2##*.}"; do
    if [[ $3 == del ]]; then ip -n "$switch" link del "$port"; else ip -n "$switch" link set "$port" "$3"; fi 2>/dev/null || true
  done
}

# cable_pull CLUSTER MACHINE ADDRESS: removes both ends of its cable, and its namespace.
cable_pull() {
  cables "$1" "$3" del
  namespace_del "sirikata-$1.$2"
}

verb_network() {
  local cluster=$1 number
  lock 8 exclusive "$RUN/locks/cluster.$cluster"
  number=$(network_allocate "$cluster")
  network_up "$cluster" "$number"
  printf '%s\t%s.1\n' "$number" "$(network_prefix "$number")"
}

# Exclusive: no machine boots meanwhile.
verb_second() {
  local cluster=$1 machine
  [[ $2 == on || $2 == off ]] || wrong_use "a second network must be 'on' or 'off', got '$2'"
  lock 8 exclusive "$RUN/locks/cluster.$cluster"
  network_number "$cluster" >/dev/null || die "cluster $cluster has no network: run 'machine network $cluster' first"
  if [[ $2 == on ]]; then
    : >"$(second_file "$cluster")"
    for machine in $(machine_names "$cluster"); do
      if process_leader "$cluster" "$machine" >/dev/null; then second_plug "$cluster" "$machine"; fi
    done
  else
    rm -f "$(second_file "$cluster")"
    # With the ends of its cables in the switch the machines lose theirs.
    for machine in $(machine_names "$cluster"); do
      ip -n "$(network_switch "$cluster")" link del "q$(machine_address "$cluster" "$machine" | sed 's/.*\.//')" 2>/dev/null || true
    done
    ip -n "$(network_switch "$cluster")" link del second 2>/dev/null || true
  fi
  printf '%s.0/24\n' "$SECOND_PREFIX"
}

verb_link() {
  local cluster=$1 machine=$2 direction=$3 address port=p
  [[ $direction == up || $direction == down ]] || wrong_use "a link must be 'up' or 'down', got '$direction'"
  [[ ${4-} != second ]] || port=q
  lock_machine "$cluster" "$machine"
  address=$(machine_address "$cluster" "$machine")
  [[ -n $address ]] || die "no machine $machine in $cluster"
  ip -n "$(network_switch "$cluster")" link set "$port${address##*.}" "$direction" 2>/dev/null || die "$machine is not running, so it has no link"
}

# A way out for one port: machines have no route out of their network, but a Puppet master on a host of the user's is outside.
# systemd's own systemd-socket-proxyd relays the connections.

relay_proxy=/usr/lib/systemd/systemd-socket-proxyd

# verb_relay CLUSTER PORT HOST: relays that port of this host's address in the cluster's network to the same port of HOST.
# A cluster has at most one relay.
verb_relay() {
  local cluster=$1 port=$2 host=$3 number address
  [[ $port =~ ^[1-9][0-9]{0,4}$ ]] || wrong_use "the port must be 1 to 65535, got '$port'"
  [[ $host =~ ^[A-Za-z0-9.:-]+$ ]] || wrong_use "not a host: '$host'"

  lock_for_boot "$cluster" "$(relay_name)"
  cgroup_populated "$(process_cgroup "$cluster" "$(relay_name)")" && return
  process_forget "$cluster" "$(relay_name)"
  number=$(network_number "$cluster") || die "cluster $cluster has no network: run 'machine network $cluster' first"
  address=$(network_prefix "$number").1
  process_start "$cluster" "$(relay_name)" "$RUN/relay.$cluster" \
    systemd-socket-activate "--listen=$address:$port" "$relay_proxy" "$host:$port"
}

# A name that no machine can have, for what machines and the relay keep by name.
relay_name() { printf '_relay'; }

# relay_end CLUSTER: ends its relay, under the cluster's lock.
relay_end() {
  process_kill "$1" "$(relay_name)"
  rm -f "$RUN/relay.$1" "$RUN/locks/machine.$1.$(relay_name)"
}
