# shellcheck shell=sh
# Keeps the copies in $clone off $node, for a quarter of an hour should this machine die; without $ban, lets them return.
if [ "$ban" ]; then
  said=$(crm_resource --ban --resource "$clone" --node "$node" --lifetime PT15M 2>&1) || fail "$said"
else
  cibadmin --delete-all --force --xpath "//rsc_location[@id='cli-ban-$clone-on-$node'][rule/date_expression]"
fi
