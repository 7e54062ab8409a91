# shellcheck shell=sh
# Prints the folder $path with all that is in it, as a compressed tar; an empty one if there is nothing at $path.
if [ -e "$path" ] || [ -L "$path" ]; then
  # The dot follows a symbolic link at $path, but none inside.
  tar -C / -czf - --acls --xattrs --no-unquote "./${path#/}/."
else
  tar -czf - --files-from=/dev/null
fi
