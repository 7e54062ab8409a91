# shellcheck shell=sh
# Takes the updates of Debian, and first ends what an earlier attempt has begun.
install_packages # none: this restores configuration files that a power cut has emptied
dpkg --configure -a >/dev/null 2>&1 </dev/null || :
said=$(apt dist-upgrade) || fail "apt-get: $(printf '%s\n' "$said" | grep -E '^(E|dpkg):' | tail -n 3)"
flush

# apt itself spares the kernel that runs, and the newest.  Other packages that nothing needs are the owner's to remove.
kernels=$(apt --simulate autoremove | awk '$1 == "Remv" && $2 ~ /^linux-(image|headers|kbuild)-[0-9]/ { print $2 }')
if [ "$kernels" ]; then
  # shellcheck disable=SC2086  # names
  said=$(apt purge $kernels) || fail "apt-get: $(printf '%s\n' "$said" | grep -E '^(E|dpkg):' | tail -n 3)"
fi
# This fails while another program downloads.  The next upgrade then deletes these packages, too.
apt clean >/dev/null || :
flush
