# shellcheck shell=sh
# Prints what stands between this node's mount of the volumes and direct I/O.  It needs none of our programs.
#   sqlite VOLUME PATH  an SQLite database in its replica, by the rule of the nodes' volumes/sqlite.py
#   mapped VOLUME PATH  a file that a program of this node has as shared memory
unit=/etc/systemd/system/sirikata-volumes.service
[ -f "$unit" ] || exit 0
! grep -q direct-io-mode=enable "$unit" || exit 0

first_database() {
  timeout 15 find "$1/files" -type f -perm /222 -printf '%s %P\n' 2>/dev/null |
    awk '$1 > 0 && $1 % 512 == 0 { sub(/^[0-9]+ /, ""); print; fflush() }' |
    while IFS= read -r path; do
      if [ "$(head --bytes=15 "$1/files/$path" 2>/dev/null | tr -d '\0')" = 'SQLite format 3' ]; then
        printf 'sqlite %s %s\n' "${1##*/}" "$path"
        break
      fi
    done
}

# proc_pid_mountinfo(5) has the volume of each mount point, and proc_pid_maps(5) the paths below those.
first_mapping() {
  awk '
    FILENAME ~ /mountinfo$/ && / - fuse.glusterfs / && split($4, root, "/") == 4 { volumes[$5 "/"] = root[3] }
    FILENAME ~ /maps$/ && $2 ~ /s$/ {
      for (top in volumes) if (index($6, top) == 1) { print "mapped", volumes[top], substr($6, length(top) + 1); exit }
    }' "$1/mountinfo" "$1/maps" 2>/dev/null || true # the process has ended
}

for volume in /var/lib/sirikata-volumes/brick/volumes/*; do
  first_database "$volume" &
done
grep -ls ' /volumes/[^ ]*/files .* - fuse.glusterfs ' /proc/[0-9]*/mountinfo | while read -r table; do
  first_mapping "${table%/*}"
done
wait
