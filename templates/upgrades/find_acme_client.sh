# shellcheck shell=sh
# Prints `installed` if the Puppet master has an ACME client.
find_home || exit 0
[ ! -d "$home/acme" ] || echo installed
