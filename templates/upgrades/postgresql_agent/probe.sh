# shellcheck shell=sh
# Lets Pacemaker find the database $id promoted on this node, the primary, so that it neither restarts it nor moves its address.
OCF_RESOURCE_INSTANCE=$id /usr/lib/ocf/resource.d/sirikata/patroni promote
deadline=$(($(uptime) + 120))
score() { crm_attribute --quiet --query --promotion="$id" --node="$(crm_node --name)" --lifetime="$1" 2>/dev/null || :; }
# The monitor writes a permanent score until `up` has updated the node's programs.
until { score reboot && score forever; } | grep -q '^[1-9]'; do
  [ "$(uptime)" -lt "$deadline" ] || fail "the server is not promoted: see journalctl -u sirikata-patroni@$id"
  sleep 0.3
done
crm_resource --refresh --resource "$id" >/dev/null
