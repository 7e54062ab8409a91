# shellcheck shell=sh
# Only a server that the cluster has installed on one of its machines has this program.
prolong=/etc/puppet/sirikata-cluster/prolong
prolong() { [ ! -x "$prolong" ] || "$prolong"; }
