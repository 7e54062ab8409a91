# shellcheck shell=sh
# Takes the updates of Debian, and first ends what an earlier attempt has begun.  Prints whether the machine wants a restart.
install_packages # none: this restores configuration files that a power cut has emptied
dpkg --configure -a >/dev/null 2>&1 </dev/null || :
said=$(apt dist-upgrade) || fail "apt-get: $(printf '%s\n' "$said" | grep -E '^(E|dpkg):' | tail -n 3)"
flush
waiting
