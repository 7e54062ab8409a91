# shellcheck shell=sh
# tar in the folder $folder, with the ids of the owners.
tar_there() {
  set -- tar -C "$folder" --numeric-owner "$@"
  case $folder in
    /var/lib/sirikata-volumes/disks/*) /usr/lib/sirikata-cluster/launch volumes.disks.use "${folder##*/}" "$@" ;;
    /var/lib/sirikata-volumes/*) /usr/lib/sirikata-cluster/launch volumes.bulk "$@" ;;
    *) "$@" ;;
  esac
}
