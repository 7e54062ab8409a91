# shellcheck shell=sh
# Prints what has changed on this node since the last watched run of its agent, a line each.
#   sums    CHECKSUM  PATH of files that others than Puppet may have put there since
drift | while read -r line; do case $sums in *"  $line"*) ;; *) printf '%s\n' "$line" ;; esac; done
[ -z "$sums" ] || printf '%s\n' "$sums" | sha256sum --check --quiet 2>/dev/null | sed 's/: FAILED.*//' || :
