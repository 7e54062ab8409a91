# shellcheck shell=bash disable=SC2153  # CACHE is set by `machine`
# A layer that also has the packages of a cluster, so that they are installed once and not on each node.  It is a copy of
# Puppet's layer (layer.bash), whose place it takes.  Sourced by `machine`.

# packages_path IMAGE SCRIPT: prints where the layer is, or will be.  Each week has another, with Debian's updates.
packages_path() {
  local digest
  digest=$({ cat "$HERE/packages" && date +%G-%V && printf '%s' "$2"; } | sha256sum)
  printf '%s+%s' "$(layer_path "$1")" "${digest:0:12}"
}

# packages_build SUITE IMAGE SCRIPT TARGET: builds in a directory beside the target, under the lock of the suite's image.
packages_build() {
  local work
  rm -rf --one-file-system "$CACHE"/.build-"$1".*
  work=$(mktemp -d "$CACHE/.build-$1.XXXXXX")
  cp -a "$(layer_path "$2")" "$work/upper"
  printf '%s\n' "$3" >"$work/script"
  { image_apt_options && echo 'DPkg::Options:: "--force-unsafe-io";'; } >"$work/apt.conf"
  setpriv --pdeathsig KILL unshare --mount --pid --fork --kill-child -- "$HERE/packages" "$2" "$work" </dev/null >&2 ||
    { rm -rf --one-file-system "$work"; die "the packages could not be added to $2"; }
  sync -f "$work/upper"
  mv -T "$work/upper" "$4"
  rm -rf --one-file-system "$work"
}

verb_packages() {
  valid_suite "$1"
  local script image target
  script=$(cat)
  if [[ -n ${SIRIKATA_LOCAL_IMAGE-}${SIRIKATA_LOCAL_LAYER+given} ]]; then return; fi
  image=$(image_path "$1")
  [[ -d $(layer_path "$image") ]] || die "no image of $1 yet: run 'machine image $1' first"
  target=$(packages_path "$image" "$script")
  lock 7 exclusive "$RUN/locks/image.$1"
  if [[ ! -d $target ]]; then packages_build "$1" "$image" "$script" "$target"; fi
  touch "$target"
  printf '%s\n' "$target"
}
