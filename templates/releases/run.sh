# shellcheck shell=sh
# Runs a module of the nodes' package.
#   program   its name
/usr/lib/sirikata-cluster/launch "$program"
