# shellcheck shell=sh
# What every script that runs on a node starts with: it stops at the first failure, and `fail` says why.  Programs print their
# messages in English, and times in UTC.
set -eu
export LC_ALL=C TZ=UTC0
fail() { printf '%s\n' "$*" >&2; exit 1; }
# Whole seconds since boot: the clock of a node may be set while a script waits.
uptime() { read -r up rest </proc/uptime; printf '%s\n' "${up%%.*}"; }
# A plain sync would wait for volumes.
flush() { stat --dereference --format=%m /etc /usr /var/lib | sort -u | xargs sync --file-system; }
