# shellcheck shell=bash disable=SC2153  # STATE is set by `machine`
# Outbound access for the machines of a cluster: a router in a network namespace of its own, plugged into the cluster's
# switch.  slirp4netns(1) turns the router's packets into ordinary connections of this host.  So the host needs neither IP
# forwarding nor a firewall rule, and the router's rules disappear with its namespace.
# In the cluster's folder, `wanted` outlasts a reboot of the host, and `changing` marks an interrupted change.  Sourced by `machine`.

# Between the router and slirp4netns, which answers DNS on the third address.  Kept for documentation by RFC 5737.
outbound_uplink=192.0.2.0/24
outbound_dns=192.0.2.3
# The host part of the router's address: after those of the host and the Puppet master.
outbound_router=3

outbound_dir() { printf '%s/outbound/%s' "$STATE" "$1"; }

outbound_wanted() { [[ -e $(outbound_dir "$1")/wanted ]]; }

outbound_gateway() { printf '%s.%s' "$(network_prefix "$(network_number "$1")")" "$outbound_router"; }

# outbound_runs CLUSTER: slirp4netns adds the route last, and the route goes when slirp4netns exits.
outbound_runs() { [[ -n $(ip -n "sirikata-$1._outbound" route show default 2>/dev/null) ]]; }

# outbound_rules: prints the router's firewall, for nft(8).  Link-local addresses have the metadata service of a cloud, with
# the host's credentials.  Other clusters are in 198.18.0.0/15.  IPv6 is not forwarded at all.
outbound_rules() {
  cat <<RULES
table ip outbound {
  chain forward {
    type filter hook forward priority filter; policy drop;
    iifname "uplink" ct state established,related accept
    iifname "eth0" ip daddr $outbound_dns meta l4proto { tcp, udp } th dport 53 accept
    ip daddr { 0.0.0.0/8, 127.0.0.0/8, 169.254.0.0/16, 198.18.0.0/15, $outbound_uplink } reject with icmp type admin-prohibited
    iifname "eth0" oifname "uplink" accept
  }
  chain postrouting {
    type nat hook postrouting priority srcnat;
    oifname "uplink" masquerade
  }
}
RULES
}

# outbound_start CLUSTER: creates the router; it forwards nothing before it has its rules.
outbound_start() {
  local cluster=$1 router=sirikata-$1._outbound console try
  console=$(outbound_dir "$cluster")/console
  outbound_stop "$cluster"
  # Explicit, because `set -e` does not apply if the caller tests the result.
  ip netns add "$router" || return
  outbound_rules | nsenter --net="/run/netns/$router" nft -f - || return
  nsenter --net="/run/netns/$router" unshare --mount-proc sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' || return
  cable "$cluster" _outbound eth0 "$(outbound_gateway "$cluster")" ports "p$outbound_router" || return

  process_start "$cluster" _outbound "$console" slirp4netns --configure --cidr="$outbound_uplink" --disable-host-loopback \
    --enable-seccomp --netns-type=path "/run/netns/$router" uplink
  for ((try = 0; try < 250; try++)); do
    outbound_runs "$cluster" && return
    sleep 0.02
  done
  outbound_stop "$cluster"
  tail -n 3 "$console" >&2
  return 1
}

outbound_stop() {
  process_kill "$1" _outbound
  cable_pull "$1" _outbound "$(outbound_gateway "$1")"
}

# outbound_start_if_gone CLUSTER: under the cluster's lock, shared or not.  Machines boot even if it fails; `up` reports that.
outbound_start_if_gone() {
  outbound_wanted "$1" || return 0
  lock 7 exclusive "$RUN/locks/machine.$1._outbound"
  outbound_runs "$1" || outbound_start "$1" || true
  exec 7>&-
}

# outbound_end CLUSTER: removes its router and its folder, under the cluster's lock.
outbound_end() {
  [[ -d $(outbound_dir "$1") ]] || return 0
  outbound_stop "$1"
  rm -rf "$(outbound_dir "$1")"
}

# outbound_configure CLUSTER MACHINE: sets or removes its default route and its name server; a name server of the user's stays.
outbound_configure() {
  local root space=sirikata-$1.$2
  root=$(machine_root "$1" "$2")
  if outbound_wanted "$1"; then
    ip -n "$space" route replace default via "$(outbound_gateway "$1")"
    if ! chroot "$root" grep -qs '^nameserver' /etc/resolv.conf; then
      printf 'nameserver %s\n' "$outbound_dns" | machine_write "$root" /etc/resolv.conf 644
    fi
  else
    ip -n "$space" route del default via "$(outbound_gateway "$1")" 2>/dev/null || true
    if grep -qsxF "nameserver $outbound_dns" "$root/etc/resolv.conf"; then
      machine_write "$root" /etc/resolv.conf 644 <"$(<"$(machine_dir "$1" "$2")/image")/etc/resolv.conf"
    fi
  fi
}

# outbound_state CLUSTER: prints on, off or broken.
outbound_state() {
  if [[ ! -d $(outbound_dir "$1") ]]; then
    echo off
  elif [[ ! -e $(outbound_dir "$1")/changing ]] && outbound_runs "$1"; then
    echo on
  else
    echo broken
  fi
}

# Exclusive: no machine boots meanwhile.
verb_outbound() {
  local cluster=$1 wish=$2 dir number machine
  [[ $wish == on || $wish == off ]] || wrong_use "outbound access must be 'on' or 'off', got '$wish'"
  dir=$(outbound_dir "$cluster")
  if [[ $wish == off && ! -d $dir ]]; then return; fi
  lock 8 exclusive "$RUN/locks/cluster.$cluster"
  number=$(network_number "$cluster") || die "cluster $cluster has no network: run 'machine network $cluster' first"
  mkdir -p "$dir"
  : >"$dir/changing"

  if [[ $wish == on ]]; then
    network_up "$cluster" "$number"
    outbound_runs "$cluster" || outbound_start "$cluster" || die "the router of $cluster did not start"
    : >"$dir/wanted"
  else
    rm -f "$dir/wanted"
    outbound_stop "$cluster"
  fi
  for machine in $(machine_names "$cluster"); do
    if process_leader "$cluster" "$machine" >/dev/null; then outbound_configure "$cluster" "$machine"; fi
  done

  if [[ $wish == on ]]; then rm "$dir/changing"; else rm -rf "$dir"; fi
}
