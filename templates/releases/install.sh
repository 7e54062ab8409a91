# shellcheck shell=sh
# Runs a $command of the nodes' package.  The packages that it installs need no Puppet run.
by_others=$(installations)
# shellcheck disable=SC2086  # a module and its options
/usr/lib/sirikata-cluster/launch $command
[ -n "$by_others" ] || accept_installations
