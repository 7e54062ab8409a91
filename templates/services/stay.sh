# shellcheck shell=sh
# stay NODE [ID]: has the service $id, or another, run there and nowhere else, until `unbind [ID]`,
# or for a quarter of an hour should this machine die.
# Constraints of other tools stay, also those that crm_resource(8) makes for them, which have no end.
stay() { crm_resource --move --resource "${2:-$id}" --node "$1" --lifetime PT15M 2>&1; }
unbind() { cibadmin --delete-all --force --xpath "//rsc_location[@id='cli-prefer-${1:-$id}'][rule/date_expression]"; }
