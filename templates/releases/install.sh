# shellcheck shell=sh
# Runs a $program of the nodes' package.  The packages that it installs for images need no Puppet run.
by_others=$(installations)
/usr/lib/sirikata-cluster/launch "$program"
[ -n "$by_others" ] || accept_installations
