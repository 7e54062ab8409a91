# shellcheck shell=sh
# Prints this node's time, and the figures that it has of about the last $minutes, also of other nodes:
# fabfile/node/shared/usage.py.  A node has written a line for each minute, and one more for each restart of its keeper.
date +%s
find "$folder"/*/"$log" -type f -mmin "-$((minutes + 10))" -exec tail -qn "$((2 * minutes))" -- {} + 2>/dev/null || :
echo
cat "$current" 2>/dev/null || :
