# shellcheck shell=sh
# Functions that watch the resource $id until $end, in seconds of uptime.  crm_mon(8), crmadmin(8)
# settled: whether nothing is under way or planned in the cluster, so that waiting longer changes nothing.  A busy coordinator
# notices a change late.  An action that is planned and not begun for 20 looks waits for something else, such as fencing.
# calm=0 starts the looks anew.  Of the starts and stops in the background, only those of the services $about count; without
# any, all do.  sirikata_node/service/background.py
calm=0
# look SECTION: what crm_mon says of it.
look() { answer crm_mon -1 --output-as=text --include="none,$1" || fail 'the cluster does not answer'; }
# in_background [ID...]: whether one of those services, or else any, is starting or stopping in the background.
in_background() {
  busy=$(look attributes | sed -nE 's/^ *\* sirikata-(starting|stopping)-([^[:space:]:]*).*/\2/p')
  [ $# -gt 0 ] || [ -z "$busy" ] || return 0
  for each; do printf '%s\n' "$busy" | grep -qxF -e "$each" && return 0; done
  return 1
}
# where: prints the node that runs it, and none if its last operation failed or goes on.
where() {
  place=$(look resources | sed -n "s/^.*\* ${id}[[:space:]].*:[[:space:]]*Started \([^ ]*\).*/\1/p")
  [ -z "$place" ] || in_background "$id" || printf '%s\n' "$place"
}
# active: prints the nodes where it is active; $resource is its name for crm_resource, if that is another one.
active() { answer crm_resource --quiet --locate --resource "${resource:-$id}" || fail 'the cluster does not answer'; }
reasons() {
  crm_mon -1 --output-as=text --include=none,failures 2>/dev/null |
    grep -F "* $id " | sed 's/^ *\* //' | tail -n 3
}
settled() {
  dc=$(crmadmin --quiet --dc_lookup 2>/dev/null) || dc=
  case $(crmadmin --quiet --status "${dc:-none}" 2>/dev/null) in *S_IDLE*) calm=$((calm + 1)) ;; *) calm=0 ;; esac
  [ "$calm" = 0 ] || ! in_background $about || calm=0
  [ "$calm" -ge 3 ] && { [ "$calm" -ge 20 ] || ! planned; }
}
# planned: whether the configuration still calls for an action.  crm_simulate(8)
planned() { crm_simulate --live-check --run 2>/dev/null | sed '1,/^Transition Summary/d' | grep -q '^  \* '; }
given_up() { [ "$(uptime)" -ge "$end" ] || settled; }
# broken MESSAGE: fails with it and with what the resource agent said.
broken() { said=$(reasons); fail "$1${said:+: $said}"; }
