# shellcheck shell=sh
# erase FOLDER...: deletes folders with their content, also if they are links to folders.  Mount points stay, empty.
erase() {
  for erased; do
    if [ -d "$erased" ]; then
      said=$(find "$erased/" -mindepth 1 -delete 2>&1) || [ -z "$(find "$erased/" ! -type d)" ] || fail "$said"
    fi
    if [ -L "$erased" ]; then rm "$erased"; else rmdir "$erased" 2>/dev/null || :; fi
  done
}
