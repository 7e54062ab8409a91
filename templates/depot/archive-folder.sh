# shellcheck shell=sh
# Before puppet/archive-receive.sh: the archives are for this node's depot.
create_lock /run/sirikata-cluster-releases.lock
exec 9</run/sirikata-cluster-releases.lock
flock -s 9
folder=/opt/sirikata-cluster/images/blobs
group=root
install -d -m 700 "${folder%/*}" "$folder"
