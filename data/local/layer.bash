# shellcheck shell=bash disable=SC2153  # CACHE is set by `machine`
# The layer between an image and the disk of a machine: what Puppet makes the same on every node, made once.  Its name
# contains those of its image and of the module, so a changed module makes a new layer, in seconds, and no new image.
# Sourced by `machine`.

layer_modules=$HERE/../puppet/modules
# The nodes' programs, in an installed package or in a clone, and their place among the modules.
layer_package=$HERE/../../node
[[ -d $layer_package ]] || layer_package=$HERE/../../fabfile/node
layer_served=sirikata_cluster/files/python/sirikata_node

# layer_digest: prints what identifies the content of the modules, as `digest` in fabfile/core/puppet/files.py does.
layer_digest() {
  local digest
  digest=$({
    (cd "$layer_modules" && find . -type f -printf '%P\0' | xargs -0 sha256sum)
    (cd "$layer_package" && find . -name '*.py' -printf '%P\0' | xargs -0 sha256sum | sed "s|  |  $layer_served/|")
  } | sort -k2 | sha256sum)
  printf '%s' "${digest%% *}"
}

# layer_path IMAGE: prints where the layer above that image is, or will be.  Its name does not begin with that of the suite:
# releases that know no layers delete whatever does, unless it is the image of a machine.
layer_path() {
  local digest
  digest=$(cat "$HERE/layer" <(layer_digest) | sha256sum)
  printf '%s/layer-%s-%s' "${1%/*}" "${1##*/}" "${digest:0:12}"
}

# layer_build SUITE IMAGE TARGET: builds in a directory beside the target, under the lock of the suite's image.
layer_build() {
  local work
  # The lock admits a single builder, so any other work directory is of a build that was interrupted.
  rm -rf --one-file-system "$CACHE"/.build-"$1".*
  work=$(mktemp -d "$CACHE/.build-$1.XXXXXX")
  # The namespaces end with this process, and what is mounted with them.
  setpriv --pdeathsig KILL unshare --mount --pid --net --fork --kill-child -- \
    "$HERE/layer" "$2" "$work" "$layer_modules" "$(layer_digest)" "$layer_package" "$layer_served" </dev/null >&2 ||
    { rm -rf --one-file-system "$work"; die "what Puppet makes on every node could not be added to $2"; }
  sync -f "$work/upper"
  mv -T "$work/upper" "$3"
  rm -rf --one-file-system "$work"
}
