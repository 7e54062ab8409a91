# shellcheck shell=sh
# Limits services/log.sh to the latest run of the service $id.  If it has $failed, and is being started or active
# again with the same settings, the run before is meant: Pacemaker repeats a failed start at once.
# The resource agent writes the file: sirikata_node/service/logs.py.
starts=${HA_RSCTMP:-/run/resource-agents}/sirikata-starts/$id
# Of several copies on this node, the one that has started last.
for copy in "$starts":*; do
  # shellcheck disable=SC3013  # dash has -nt
  if [ -e "$copy" ] && ! [ "$starts" -nt "$copy" ]; then starts=$copy unit=sirikata-service-${copy##*/}.service; fi
done
if [ -r "$starts" ]; then
  { read -r since inode past _; read -r next next_inode next_past agent _ || :; } <"$starts"
  if [ "$next" ] && [ "$failed" ] && { [ -d "/proc/$agent" ] || systemctl is-active --quiet "$unit"; }; then
    before=$next
    [ "$next_inode" != "$inode" ] && [ "$inode" != 0 ] || upto=$next_past
  elif [ "$next" ]; then
    since=$next inode=$next_inode past=$next_past
  fi
fi
timeout 3 journalctl --sync || :
