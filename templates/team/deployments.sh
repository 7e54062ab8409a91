# shellcheck shell=sh
# A deployment that has stepped aside holds the lock of $folder/deploying.APPLICATION, and that file names it.
#   awaited   a pattern for the applications whose deployments the caller has to wait for
#   resumed   the application whose deployment is the caller's own
# Prints `aside HOLDER` and exits at one of those.  Sets $others to the rest, each after a comma.
find_deployments() {
  others=
  for file in "$folder"/deploying.*; do
    name=${file##*/deploying.}
    if [ ! -e "$file" ] || [ "$name" = "$resumed" ] || flock -s -n "$file" true; then continue; fi
    # shellcheck disable=SC2254  # a pattern
    case $name in $awaited) echo "aside $(cat "$file")" && exit 0 ;; esac
    others=$others,$name
  done
}
