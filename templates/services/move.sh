# shellcheck shell=sh
# Moves the service $id to $node, with the services $leaders, within $seconds, and lets it stay there.
# It waits for the resources $about, which move or restart with it, and for no others.
# The constraint that moves it is removed in the end, also when this is interrupted; should the machine die, it expires.
require
online=$(look nodes | sed -n 's/.*Online: \[ *\(.*[^ ]\) *\].*/\1/p')
case " $online " in *" $node "*) ;; *) fail "$node is not online (online: ${online:-none})" ;; esac
release() {
  for moved in "$id" $leaders; do
    surely unbind "$moved" || fail "the constraint that moved $moved cannot be removed"
  done
}
# at_rest: whether no action is planned or under way for those resources.  crm_simulate(8)
at_rest() {
  plan=$(crm_simulate --live-check --run 2>/dev/null) || return 1
  names=$(printf '%s\n' $about | sed 's/[.]/[.]/g' | paste -sd '|')
  ! printf '%s\n' "$plan" | sed '1,/^Transition Summary/d' | grep -Eq "^  \* [A-Za-z]+ +($names)[ :]" &&
    ! look resources | grep -Eq "\* ($names)[[:space:]].*(Starting|Stopping|FAILED)" &&
    ! in_background $about
}
trap release EXIT
trap 'exit 1' HUP INT TERM PIPE
end=$(( $(uptime) + seconds ))
release
if [ "$(where)" != "$node" ]; then
  crm_resource --cleanup --resource "$id" --node "$node" >/dev/null 2>&1 || :
  said=$(stay "$node") || fail "$(last "$said")"
  for leader in $leaders; do
    crm_resource --cleanup --resource "$leader" --node "$node" >/dev/null 2>&1 || :
    # That fails for one that has come along already.
    stay "$node" "$leader" >/dev/null || :
  done
  until [ "$(where)" = "$node" ] || at_rest || given_up; do sleep 0.05; done
  now=$(where)
  [ "$now" = "$node" ] || broken "$id does not run on $node, but on ${now:-no node}"
fi
release
calm=0
until at_rest || given_up; do sleep 0.05; done
now=$(where)
[ "$now" = "$node" ] || broken "$id did not stay on $node: it runs on ${now:-no node}"
