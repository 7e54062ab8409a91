# shellcheck shell=sh
# Prints the checksums of this node's files for DNS.  The timer counts only while it runs.
[ -e /etc/sirikata-cluster/dns.json ] || exit 0
set -- /etc/sirikata-cluster/dns.json /usr/lib/ocf/resource.d/sirikata/dns /etc/systemd/system/sirikata-dns*.service
[ "$(unit_state sirikata-dns-address.timer)" != active ] || set -- "$@" /etc/systemd/system/sirikata-dns-address.timer
sha256sum "$@" 2>/dev/null || :
