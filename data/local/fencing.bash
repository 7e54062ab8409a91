# shellcheck shell=bash disable=SC2153  # STATE is set by `machine`
# Fencing: a cluster cuts the power of its own machines, through a listener on this host (fencing.py, power.py).
# The listener runs while a machine of the cluster does: whatever starts a machine makes sure of it first, under the cluster's
# lock; and it ends by itself, under that lock.  Sourced by `machine`.

fencing_port=5470
# What holds the locks of a machine may take seconds, and is given as many before `fence` fails.
fencing_patience=5

fencing_dir() { daemon_dir "$1" fencing; }

# fencing_answers CLUSTER ADDRESS: whether it lives and responds: it closes connections of this host, which is not a machine.
fencing_answers() {
  # shellcheck disable=SC2016  # the inner shell's
  daemon_lives "$1" fencing &&
    timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/$1" && ! read -r <&3' "$2" "$fencing_port" 2>/dev/null
}

# fencing_start_if_gone CLUSTER: under the cluster's lock, shared or not.  Does nothing for a cluster without a secret.
fencing_start_if_gone() {
  [[ -e $(fencing_dir "$1")/key ]] || return 0
  lock 7 exclusive "$RUN/locks/machine.$1._fencing"
  daemon_lives "$1" fencing || fencing_start "$1"
  exec 7>&-
}

# fencing_start CLUSTER: returns when the listener accepts connections.
fencing_start() {
  local cluster=$1 number
  number=$(network_number "$cluster") || die "cluster $cluster has no network: run 'machine network $cluster' first"
  daemon_start "$cluster" fencing "$cluster" "$(network_prefix "$number").1:$fencing_port" "$(process_cgroup "$cluster" '*')" \
    "$RUN/locks/cluster.$cluster" || die "the listener that fences the machines of $cluster did not start"
}

# fencing_remember_removed CLUSTER MACHINE: the cluster may still fence a machine that is removed while it is a member: it has
# no power.  One that this cluster never had is refused.
fencing_remember_removed() {
  local dir
  dir=$(fencing_dir "$1")
  if [[ -e $dir/key && -e $(machine_dir "$1" "$2") ]]; then : >"$dir/removed.$2"; fi
}

# verb_listen CLUSTER: starts its listener anew if the secret or the programs changed, or if it does not respond.
verb_listen() {
  local cluster=$1 dir key number
  read -r key || true
  [[ $key =~ ^[0-9a-f]{32,}$ ]] || wrong_use "'listen' takes the secret on stdin: 32 or more hexadecimal digits"
  dir=$(fencing_dir "$cluster")
  lock 8 exclusive "$RUN/locks/cluster.$cluster"
  number=$(network_number "$cluster") || die "cluster $cluster has no network: run 'machine network $cluster' first"
  network_up "$cluster" "$number"
  umask 077
  mkdir -p "$dir"
  if [[ $(cat "$dir/key" 2>/dev/null) == "$key" ]] && daemon_current "$cluster" fencing &&
    fencing_answers "$cluster" "$(network_prefix "$number").1"; then return; fi
  # First, so that no listener ever runs with other programs, or another secret, than the folder has.
  process_kill "$cluster" _fencing
  daemon_install "$cluster" fencing
  printf '%s\n' "$key" >"$dir/key.new"
  mv "$dir/key.new" "$dir/key"
  fencing_start "$cluster"
}

# Seconds without power.  The members learn that a machine was fenced once corosync has noticed that it left (2.2 s); one
# that is back by then hears it, too, and joins a second time, which takes longer.
fencing_rest=4

# verb_fence CLUSTER MACHINE off|on|reboot|status: prints the state once it is proven; for `reboot` that is `off`, and the
# machine boots after that, unless the user switched it off.  What the listener runs.
verb_fence() {
  local cluster=$1 machine=$2 action=$3 dir
  dir=$(machine_dir "$cluster" "$machine")
  lock_machine "$cluster" "$machine" "$fencing_patience"
  # That the cluster neither has nor had.
  [[ -d $dir || -e $(fencing_dir "$cluster")/removed.$machine ]] || die "no machine $machine in $cluster"
  case $action in
    status) if cgroup_populated "$(process_cgroup "$cluster" "$machine")"; then echo on; else echo off; fi ;;
    on)
      [[ ! -e $dir/off ]] || die "the user switched $machine off"
      machine_created "$cluster" "$machine" || die "no machine $machine in $cluster"
      machine_bring_up "$cluster" "$machine" >/dev/null
      echo on
      ;;
    off | reboot)
      machine_cut "$cluster" "$machine"
      # In a subshell: the listener may be gone, which must not end this.
      (echo off) 2>/dev/null || true
      machine_release "$cluster" "$machine"
      if [[ $action == reboot && ! -e $dir/off ]] && machine_created "$cluster" "$machine"; then
        sleep "$fencing_rest"
        machine_bring_up "$cluster" "$machine" >/dev/null
      fi
      ;;
    *) wrong_use "'fence' takes off, on, reboot or status, got '$action'" ;;
  esac
}
