# shellcheck shell=sh
# Prints what a service wrote on this node: its unit's journal as JSON, then, where it has a log file, a line of $mark and
# the file's inode, size and time of change, and the file's own lines.  journalctl(1)
#   unit          the service's unit, to which those of its numbered copies are added; empty: the proxy's lines of that `tag` are read
#   log           the log file, or empty
#   lines         prints the last so many of each; empty: everything after what has been read
#   cursor        has been read of the journal, and is printed again; empty: nothing
#   inode, past   have been read of the file: so many bytes, where it still is the file of that inode
#   since, before   optional: the times between which the journal is read; `upto`: the byte at which the file ends
#   pattern       optional: the PCRE that the lines match
if [ "$unit" ]; then set -- --unit="$unit" --unit="${unit%.service}:*.service"; else set -- --identifier="${tag:-}" _SYSTEMD_UNIT=sirikata-proxy.service; fi
set -- "$@" --output=json --all --no-pager --quiet --output-fields=MESSAGE,SYSLOG_IDENTIFIER
# With --after-cursor, Debian 12 would skip an entry if that of the cursor is not among those that match.
[ -z "$cursor" ] || set -- "$@" --cursor="$cursor"
[ -z "${pattern:-}" ] || set -- "$@" --grep="$pattern"
[ -z "${since:-}" ] || [ "$cursor" ] || set -- "$@" --since="@$since"
[ -z "${before:-}" ] || set -- "$@" --until="@$before"
if [ "$lines" ] && [ -z "$cursor" ]; then
  # Forwards, Debian 12 would count the lines before it searches them.
  journalctl "$@" --lines="$lines" --reverse 2>/dev/null | tac
else
  journalctl "$@" 2>/dev/null | tail -n "${lines:-+1}"
fi
[ "$log" ] || exit 0
# Until it starts anew, a service writes on to a file that was moved, as logrotate(8) does.
for procs in /sys/fs/cgroup/*.slice/"$unit"/cgroup.procs; do
  if read -r pid && [ -f "/proc/$pid/fd/1" ]; then log=/proc/$pid/fd/1; fi 2>/dev/null <"$procs" || :
done
found=$(stat -L -c '%i %s %Y' -- "$log" 2>/dev/null) || exit 0
size=${found#* }
size=${size% *}
# A file that is another one now, or that was cut, is read from its start; for its last lines, only its end is.
[ "${found%% *}" = "$inode" ] && [ "$size" -ge "$past" ] || past=0
[ "${upto:-0}" -le "$past" ] || [ "$upto" -gt "$size" ] || size=$upto
most=16777216
[ -z "$lines" ] || [ $((size - past)) -le "$most" ] || past=$((size - most))
printf '%s%s\n' "$mark" "$found"
# A hole is where old lines were removed from.
tail -c "+$((past + 1))" -- "$log" | head -c "$((size - past))" | tr -d '\000' |
  { if [ "${pattern:-}" ]; then grep -aP -e "$pattern" || :; else cat; fi; } | tail -n "${lines:-+1}"
