# shellcheck shell=sh
# Removes the firewall.  Its rules go last, since they show the next run that work is left.
[ ! -e "$unit_file" ] || systemctl stop "$unit"
rm -f "$unit_link" "$unit_file" "$loader"
systemctl daemon-reload
if has_table; then nft delete table inet "$table"; fi
rm -f "$rules"
flush
