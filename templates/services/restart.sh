# shellcheck shell=sh
# Stops the service $id, within $patience, and whatever runs after it, and has it start again where it ran.
# Whatever happens, the target role is removed in the end, and so is the constraint that brings it back to its node.
require
resource=$(whole "$id")
forget_role() {
  # A service that was stopped before has a second role, and crm_resource deletes neither unless it is told which.
  surely crm_resource --resource "$id" --meta --set-name "$id.restarting" --delete-parameter target-role
  surely crm_resource --resource "$id" --meta --delete-parameter target-role
  # The mark of core/services/suspension.py, which a service has if it was not running.
  cibadmin --delete-all --force --xpath "//primitive[@id='$id']//nvpair[@name='sirikata-suspended']" >/dev/null 2>&1 || :
  # What held the role, where nothing else is in it.
  cibadmin --delete-all --force --xpath "//primitive[@id='$id']/meta_attributes[not(*)]" >/dev/null 2>&1 || :
}
release() {
  forget_role || :
  surely unbind || :
}
trap release EXIT
trap 'exit 1' HUP INT TERM PIPE
there=$(where)
# By the name of this set, the proxies know that they are to hold its requests: sirikata_node/proxy/stopped.py.
crm_resource --resource "$id" --meta --set-name "$id.restarting" --set-parameter target-role --parameter-value Stopped >/dev/null
end=$(( $(uptime) + patience ))
while now=$(active) || exit 1; [ "$now" ]; do
  ! given_up || broken "$id does not stop on $now"
  sleep 0.05
done
crm_resource --cleanup --resource "$resource" >/dev/null 2>&1 || :
surely unbind || :
[ -z "$there" ] || has "//rsc_location[@id='cli-prefer-$id']" || stay "$there" >/dev/null || :
forget_role
# Once its start has begun, it stays on that node without the constraint.
calm=0
until [ "$(active)" ] || given_up; do sleep 0.05; done
