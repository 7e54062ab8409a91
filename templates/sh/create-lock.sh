# shellcheck shell=sh
# create_lock FILE: whoever can open a file can hold its flock(1), so only its owner may.  It may exist already.
create_lock() { (umask 077 && : >>"$1") && chmod 600 "$1"; }
