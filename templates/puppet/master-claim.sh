# shellcheck shell=sh
# Prints `foreign` if another computer was the last to give the master software, releases or secrets of the cluster.
#   writer   identifies this computer
#   mode     `check`; `claim`: from now on that is this one, unless it is another; `take`: even then
find_home || exit 0
last=$(cat "$home/writer" 2>/dev/null) || last=$writer
if [ "$last" != "$writer" ] && [ "$mode" != take ]; then
  echo foreign
elif [ "$mode" = claim ] || [ -e "$home/writer" ]; then
  echo "$writer" >"$home/writer"
fi
