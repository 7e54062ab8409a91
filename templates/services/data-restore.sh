# shellcheck shell=sh
# Unpacks what data-save.sh has printed, on standard input, as the folder $saved, for data-place.sh.
# Not in /tmp, which may be in memory.
work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT
tar -C "$work" -xzpf - --acls --xattrs
saved=$work$path
