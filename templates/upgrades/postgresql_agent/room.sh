# shellcheck shell=sh
# Prints `yes` if a second data directory can be created beside this one, and renamed to replace it.
if mountpoint -q "$data" || [ -L "$data" ] || [ "$(ls -A "$data/pg_tblspc")" ]; then exit 0; fi
rm -rf "$data.new"
used=$(du -sk "$data" 2>/dev/null | cut -f 1)
free=$(df -k --output=avail "$data" | tail -n 1)
if [ "$free" -gt $((used * 3 / 2)) ]; then echo yes; fi
