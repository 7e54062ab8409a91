# shellcheck shell=sh
# Like acme-look.sh, for the client that an earlier version has set up on the Puppet master.
find_home || exit 0
folder=$home/acme
[ ! -d "$folder" ] || echo installed=yes
