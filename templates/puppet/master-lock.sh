# shellcheck shell=sh
# One change of the master at a time, of any cluster and any user; the lock ends with the process.
export DEBIAN_FRONTEND=noninteractive
create_lock /run/sirikata-cluster-puppet.lock
exec 9>/run/sirikata-cluster-puppet.lock
flock 9
