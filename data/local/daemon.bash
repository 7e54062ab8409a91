# shellcheck shell=bash disable=SC2153  # STATE is set by `machine`
# The Python programs that serve a cluster on this host: `fencing` and `archive`.  Each has a folder for each cluster, with a
# copy of the programs, so that it works when the checkout is moved or removed.  The lock on `alive` in it says whether it
# runs.  Its processes and its lock are kept under its name with an underscore, which no machine can have.  Sourced by `machine`.

# daemon_dir CLUSTER NAME
daemon_dir() { printf '%s/%s/%s' "$STATE" "$2" "$1"; }

daemon_sources=("$HERE/machine" "$HERE"/*.bash "$HERE"/*.py)

# daemon_digest: prints what tells these programs from those of other versions.
daemon_digest() {
  local digest
  digest=$(cat -- "${daemon_sources[@]}" | sha256sum)
  printf '%s' "${digest:0:12}"
}

# daemon_current CLUSTER NAME: whether its folder has this version of the programs.
daemon_current() { [[ $(readlink "$(daemon_dir "$1" "$2")/programs") == "programs.$(daemon_digest)" ]]; }

# daemon_lives CLUSTER NAME
daemon_lives() {
  local file
  file=$(daemon_dir "$1" "$2")/alive
  [[ -e $file ]] && ! flock --shared --nonblock "$file" true
}

# daemon_install CLUSTER NAME: copies the programs, unless that was done; each version is whole or is not used.
daemon_install() {
  local dir digest
  if daemon_current "$1" "$2"; then return; fi
  dir=$(daemon_dir "$1" "$2")
  digest=$(daemon_digest)
  rm -rf "$dir"/programs.*
  mkdir -p "$dir/programs.$digest"
  cp -- "${daemon_sources[@]}" "$dir/programs.$digest"
  ln -sfn "programs.$digest" "$dir/programs.new"
  mv -T "$dir/programs.new" "$dir/programs"
}

# daemon_start CLUSTER NAME ARGUMENT...: runs NAME.py with its folder and the arguments.  Returns when it accepts connections,
# or fails with its last lines.
daemon_start() {
  local cluster=$1 name=$2 dir try
  shift 2
  dir=$(daemon_dir "$cluster" "$name")
  process_kill "$cluster" "_$name"
  process_start "$cluster" "_$name" "$dir/console" env "SIRIKATA_LOCAL_STATE=$STATE" python3 -E -s -B "$dir/programs/$name.py" "$dir" "$@"
  for ((try = 0; try < 250; try++)); do
    daemon_lives "$cluster" "$name" && return
    sleep 0.02
  done
  process_kill "$cluster" "_$name"
  tail -n 3 "$dir/console" >&2
  return 1
}

# daemon_end CLUSTER NAME: ends it and removes its folder, under the cluster's lock.
daemon_end() {
  process_kill "$1" "_$2"
  rm -rf "$(daemon_dir "$1" "$2")"
}
