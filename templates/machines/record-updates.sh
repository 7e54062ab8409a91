# shellcheck shell=sh
# Has this machine look for waiting updates now, so that their alert ends.  The master of a local cluster lacks the unit.
[ ! -e /etc/systemd/system/sirikata-updates.service ] || systemctl start sirikata-updates.service
