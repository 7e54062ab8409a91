# shellcheck shell=sh
# Prints `timeline` if this node keeps one, and then its events of the last $seconds, or all.  Each line starts with its time.
#   lines   which lines of the file count, as `tail -n` takes it
file=/var/lib/sirikata-cluster/events/timeline.jsonl
[ -d "${file%/*}" ] || exit 0
echo timeline
[ -e "$file" ] || exit 0
tail -n "$lines" "$file" | awk -F '[:,]' -v now="$(date +%s.%N)" -v seconds="$seconds" 'seconds == "" || now - $2 <= seconds + 0'
