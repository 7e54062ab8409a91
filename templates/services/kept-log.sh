# shellcheck shell=sh
# Prints the lines that this node keeps of a log, its own and those of other nodes: fabfile/node/shared/logs.py.  Those of each
# node follow a line of $kept_mark, its name, and the seconds since anything last came from it.  Then it limits services/log.sh,
# which has the other variables, to the entries that the journal has got since.
#   folder, saved   the files, and the cursor up to which they are complete
#   text            optional: a part of each matching line, which is quicker to find than the pattern
cursor=$(cat "$saved" 2>/dev/null) || :
[ -z "$cursor" ] || printf '{"__CURSOR": "%s"}\n' "$cursor"

containing() { if [ "$text" ]; then grep -aiF -e "$text"; else cat; fi; }
matching() { if [ "$pattern" ]; then grep -aP -e "$pattern"; else cat; fi; }

# The last lines of the log in a folder.  The clock of the node that has written them may be ahead of this one.
last_lines() {
  find "$1" -type f -newermt "@$((${since:-0} - 600))" | sort -r | xargs -r tac | containing | matching |
    awk -F '\037' -v since="${since:-0}" -v before="${before:-1e10}" -v most="$lines" '
      NF == 3 && $1 / 1e6 >= since && $1 / 1e6 <= before { print; if (++count == most) exit }' | tac
}

for node in "$folder"/*/; do
  [ -d "$node" ] || continue
  newest=$(find "$node" -type f -printf '%Ts\n' 2>/dev/null | sort -n | tail -n 1)
  [ "$newest" ] || continue
  printf '%s%s %s\n' "$kept_mark" "$(basename "$node")" "$(($(date +%s) - newest))"
  for kept in "$node"${unit:-$tag} "$node"${unit%.service}:*.service; do
    [ ! -d "$kept" ] || (export LC_ALL=C && last_lines "$kept" 2>/dev/null)
  done
done
