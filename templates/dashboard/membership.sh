# shellcheck shell=sh
# Prints only the quorum and the members of corosync/status.sh, which takes several times as long; nothing without Corosync.
corosync-quorumtool -s 2>/dev/null | sed -n \
  -e 's/^Quorate: *Yes.*/quorate=yes/p' \
  -e 's/^ *\([1-9][0-9]*\)  *[0-9][0-9]* .*/member=\1/p'
