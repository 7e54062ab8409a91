# shellcheck shell=sh
# Fails if data-save.sh cannot save $path.  Otherwise prints a line for each part that it would not save.
if [ ! -d "$path" ]; then
  [ ! -e "$path" ] || fail "$path is not a folder"
  [ ! -L "$path" ] || fail "$path is a link to $(readlink "$path"), which does not exist"
  printf '%s does not exist\n' "$path"
  exit 0
fi
real=$(realpath "$path")
# Millions of files would take longer than a node has for its answer.
timeout 3 find "$path/" -type l -xtype d | while IFS= read -r link; do
  target=$(realpath -m "$link")
  case $target/ in "$real"/*) ;; *) printf '%s links to %s, whose content is not saved\n' "$link" "$target" ;; esac
done
