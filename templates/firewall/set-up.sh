# shellcheck shell=sh
# Loads the rules, and has them loaded at each boot.  Standard input: a tar of the rules, their loader and the unit.
tar -xf - -C "$dir"
[ -x /usr/sbin/nft ] || install_packages nftables </dev/null

systemctl start sirikata_services.slice sirikata_addressed.slice
if ! said=$(sh "$dir$loader" "$dir$rules" --check 2>&1); then
  fail "its kernel does not accept the rules of the firewall. Without one of ours, set firewall: false. nft says: $said"
fi
replace "${rules#/}" "${loader#/}" "${unit_file#/}"
systemctl daemon-reload
systemctl enable --quiet --no-reload "$unit"
flush
# The table stays while the unit restarts.
systemctl restart "$unit"
