# shellcheck shell=sh
# Prints the checksums of this node's files for backups.  The timer counts only while it runs.
set -- /etc/sirikata-cluster/backups/* /etc/systemd/system/sirikata-backups.service
[ "$(unit_state sirikata-backups.timer)" != active ] || set -- "$@" /etc/systemd/system/sirikata-backups.timer
sha256sum "$@" 2>/dev/null || :
