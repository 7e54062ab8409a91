# shellcheck shell=sh
# Replaces the folder $path by what keep.sh has printed, on standard input.
mkdir -p "$dir/new"
tar -C "$dir/new" -xzpf - --acls --xattrs
saved=$dir/new$path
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
if mountpoint -q "$path"; then
  find "$path" -mindepth 1 -delete
  cp -a "$saved/." "$path"
else
  mkdir -p "$(dirname "$path")"
  rm -rf "$path"
  mv "$saved" "$path"
fi
