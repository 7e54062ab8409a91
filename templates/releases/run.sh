# shellcheck shell=sh
# Runs a module of the nodes' package.
#   program   its name and its options
# shellcheck disable=SC2086  # a list
/usr/lib/sirikata-cluster/launch $program
