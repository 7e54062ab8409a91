# shellcheck shell=sh
# replace FILE...: moves files from below $dir to the same paths below /, each completely or not at all.  Those that differed are
# added to $changed.
changed=''
replace() {
  for file; do
    if cmp -s "$dir/$file" "/$file"; then continue; fi
    (umask 022 && mkdir -p "/${file%/*}")
    mv -f "$dir/$file" "/$file.new"
    sync "/$file.new"
    mv -f "/$file.new" "/$file"
    sync "/${file%/*}"
    changed="$changed /$file"
  done
}
