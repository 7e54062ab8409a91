# shellcheck shell=sh
# The names of the firewall's parts: core/firewall.py.
PATH=$PATH:/usr/sbin
table=sirikata_cluster
rules=/etc/sirikata-cluster/firewall.nft
loader=/etc/sirikata-cluster/firewall.sh
unit=sirikata-firewall.service
unit_file=/etc/systemd/system/$unit
unit_link=/etc/systemd/system/multi-user.target.wants/$unit
has_table() { nft --terse list table inet "$table" >/dev/null 2>&1; }
