# shellcheck shell=sh
# Saves standard input as the request of that $token: sirikata_node/service/run.py.
mkdir -p /run/sirikata-cluster
umask 077
cat >"/run/sirikata-cluster/request-$token"
