# shellcheck shell=sh disable=SC2154,SC2016
# Whether a node is still as the last watched run of its agent has left it, so that another one would change nothing.
#   catalog   what identifies the files that the master serves
applied=/run/sirikata-cluster/applied
accepted=/run/sirikata-cluster/accepted
failure=/run/sirikata-cluster/agent-failure
# managed TYPE: the names of the resources of that type in the agent's last catalog.
managed() {
  for folder in /var/cache/puppet /var/lib/puppet /opt/puppetlabs/puppet/cache; do
    [ ! -e "$folder/state/resources.txt" ] || sed -n "s/^$1\[\(.*\)\]\$/\1/p" "$folder/state/resources.txt"
  done
}
# state: the catalog, each managed service as it is, and the managed files that are absent; a line each.  Not whether the node
# is a member, which begins after its first run.
state() {
  printf '%s\n' "$catalog"
  # shellcheck disable=SC2046 # names of units
  systemctl show --property=Id,ActiveState,UnitFileState $(managed service | grep -vx -e corosync -e pacemaker) | awk 'BEGIN { RS = "" } { $1 = $1; print }'
  managed file | while read -r path; do [ -e "$path" ] || printf '%s is absent\n' "$path"; done
}
# accounts: a checksum of the users and groups.  Those that services get at their start are none of Puppet's.
accounts() { grep -hv -e '^service-' -e '^sirikata-services:' /etc/passwd /etc/group | cksum; }
# remember: this run has applied the catalog.
remember() {
  mkdir -p "${applied%/*}"
  state >"$applied"
  accounts >"$applied-accounts"
  rm -f "$accepted" "$failure"
}
# written_since FILE: those of the paths on standard input that are files and have changed since that one was written.
written_since() {
  tr '\n' '\0' | xargs -0 sh -c 'find "$@" -maxdepth 0 -type f -cnewer "$0" 2>/dev/null' "$1" || :
}
# installations: what apt and useradd have written since the last run, or since accept_installations.
installations() {
  since=$applied
  [ ! -e "$accepted" ] || since=$accepted
  echo /var/lib/dpkg/status | written_since "$since"
  accounts | cmp -s - "$applied-accounts" || echo /etc/passwd
}
# accept_installations: those so far need no run.  For our own, which undo nothing of Puppet's, unless others came before them.
accept_installations() {
  [ ! -e "$applied" ] || { touch "$accepted" && accounts >"$applied-accounts"; }
}
# drift: prints what is other since, a line each.
drift() {
  [ -e "$applied" ] || { echo 'its agent has not run since the machine has started'; return; }
  state | grep -Fxvf "$applied" || :
  [ "$(systemctl show --property=ActiveState --value puppet)" != inactive ] || echo 'its agent is stopped'
  [ ! -e "$failure" ] || echo 'the last run of its agent has failed'
  managed file | written_since "$applied"
  installations
}
