# shellcheck shell=bash
# Disks that forget.  A machine that is created with SIRIKATA_LOCAL_DISK=ext4 or xfs gets a file system of its own, in the file
# `disk.img`, and a power cut loses what it has not synced.  Other machines write to this host's, which saves everything.
# Each function takes the directory of a machine.  Sourced by `machine`.

disk_size=16G

disk_exists() { [[ -e $1/disk.img ]]; }

# disk_create DIRECTORY: creates `upper` and `work`, on a disk if one is wanted.
disk_create() {
  local dir=$1 type=${SIRIKATA_LOCAL_DISK-} flags
  case $type in
    '') mkdir -p "$dir/upper" "$dir/work" && return ;;
    ext4) flags=(-E lazy_journal_init=1) ;;
    xfs) flags=() ;;
    *) wrong_use "SIRIKATA_LOCAL_DISK must be ext4 or xfs, got '$type'" ;;
  esac
  command -v "mkfs.$type" >/dev/null || die "SIRIKATA_LOCAL_DISK needs mkfs.$type: apt-get install e2fsprogs xfsprogs"
  mkdir -p "$dir"
  truncate --size="$disk_size" "$dir/disk.img"
  "mkfs.$type" -q "${flags[@]}" "$dir/disk.img" >&2
  disk_mount "$dir"
  mkdir "$dir/disk/upper" "$dir/disk/work"
  ln -s disk/upper disk/work "$dir"
}

# disk_mount DIRECTORY: which replays its journal.
disk_mount() {
  # What has reached the image is kept in a cut.  A barrier would make all machines wait for this host's one disk.
  local options=noinit_itable,barrier=0
  if ! disk_exists "$1" || mountpoint -q "$1/disk"; then return; fi
  # What docs/reference/volume-management.md demands of XFS.
  if [[ $(head -c 4 "$1/disk.img" | tr -d '\0') == XFSB ]]; then options=wsync; fi
  retry disk_is_detached "$1" || die "a process still uses the disk $1/disk.img"
  mkdir -p "$1/disk"
  mount -o "loop,$options" "$1/disk.img" "$1/disk"
}

disk_is_detached() { [[ -z $(losetup --associated "$1/disk.img") ]]; }

# disk_unmount DIRECTORY: also in other mount namespaces, which lose a mount with its mount point.
disk_unmount() {
  umount --lazy "$1/disk" 2>/dev/null || true
  if [[ -d $1/disk ]]; then rmdir "$1/disk"; fi
}

# disk_cut DIRECTORY: from now on, nothing reaches the disk.  A journal is committed every few seconds, so a real cut may come
# just before or just after that.  Cuts take turns: `commits` says that the next one comes after.
disk_cut() {
  local dir=$1 flag=2 # XFS_FSOP_GOING_FLAGS_NOLOGFLUSH
  # Never this host's own file system.
  if [[ -e $dir/cut ]] || ! mountpoint -q "$dir/disk"; then return; fi
  if [[ -e $dir/commits ]]; then
    flag=1 # XFS_FSOP_GOING_FLAGS_LOGFLUSH
    rm "$dir/commits"
  else
    : >"$dir/commits"
  fi
  : >"$dir/cut"
  # ioctl_xfs_goingdown(2), which ext4 has too.
  python3 -I -S -c 'import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack("I", int(sys.argv[2])))' "$dir/disk" "$flag"
}

# disk_recover DIRECTORY ROOT: after a cut, mounts what the disk has kept.  ROOT is the mount point of the machine's overlay.
disk_recover() {
  [[ -e $1/cut ]] || return 0
  # On XFS, mountpoint(1) cannot tell any more that it is mounted.
  umount "$2" 2>/dev/null || true
  if [[ -d $2 ]]; then rmdir "$2"; fi
  disk_unmount "$1"
  rm "$1/cut"
  disk_mount "$1"
}
