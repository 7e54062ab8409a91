# shellcheck shell=sh
# Puts the folder $saved at $path.  Other files that are there move to a new folder, which is printed.
if [ -L "$saved" ] || [ ! -d "$saved" ]; then exit 0; fi
if [ -L "$path" ]; then
  # The link of another user must not make root replace a folder that is not that user's.
  owner=$(stat -c %u "$path")
  if [ "$owner" = 0 ] || [ "$owner" = "$(stat -L -c %u "$path" 2>/dev/null)" ]; then
    path=$(realpath -m "$path")
  else
    rm "$path"
  fi
fi

has_other_files() {
  [ -e "$path" ] || return 1
  [ -d "$path" ] || return 0
  [ -n "$(find "$path" -mindepth 1 ! -type d -print -quit)" ] || return 1
  ! diff --recursive --brief --no-dereference "$saved" "$path" >/dev/null 2>&1
}
if has_other_files; then
  aside=$(mktemp -d "$path.replaced-XXXXXX")
  if mountpoint -q "$path"; then cp -a "$path" "$aside"; else mv "$path" "$aside"; fi
  printf '%s\n' "$aside/${path##*/}"
fi

if mountpoint -q "$path"; then
  find "$path" -mindepth 1 -delete
  cp -a "$saved/." "$path"
else
  mkdir -p "$(dirname "$path")"
  rm -rf "$path"
  mv "$saved" "$path"
fi
# The archive is deleted next.
sync --file-system "$path"
