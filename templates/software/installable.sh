# shellcheck shell=sh
# Prints why the $packages cannot be installed, a line each.  apt-get(8)
known() { apt-cache show --no-all-versions "$1" 2>/dev/null | grep -qxF "Package: $1"; }
all_known() { for name in $packages; do known "$name" || return; done; }
is_installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

packages=$(for name in $packages; do is_installed "$name" || printf '%s ' "$name"; done)
packages=${packages% }
[ -n "$packages" ] || exit 0

update() {
  said=$(apt_update) || fail "$(printf '%s\n' "$said" | grep '^E:' | head -n 2)"
  : >/run/sirikata-cluster.apt-lists
}
all_known || update
if ! all_known; then
  # apt takes lists that a power cut has shortened for current ones.
  rm -f /var/lib/apt/lists/*_Packages*
  update
fi
for name in $packages; do
  known "$name" || echo "Debian has no package '$name' for these nodes. To look for it on a node: apt-cache search $name"
done
all_known || exit 0

# shellcheck disable=SC2086  # names
if said=$(apt-get --simulate --no-install-recommends install $packages 2>&1); then
  removed=$(printf '%s\n' "$said" | awk '$1 == "Remv" { printf " %s", $2 }')
  [ -z "$removed" ] || echo "apt would remove other packages for $packages:$removed. Choose packages that do not conflict"
else
  echo "apt cannot install $packages: $(printf '%s\n' "$said" | grep -E '^E:|Depends:|Conflicts:' | head -n 3 | xargs -d '\n')"
fi
