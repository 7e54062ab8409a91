# shellcheck shell=sh
# Runs an $action on the database $id, with the options on standard input: postgresql/program.py in the nodes' package.
/usr/lib/sirikata-cluster/launch dbadmin.program "$action" "$id" "$version" "$port"
