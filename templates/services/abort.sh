# shellcheck shell=sh
# Ends the starts of the services $ids for which Pacemaker waits on this node; with $background, also those for which it does not.
# The agent gives up as soon as its unit ends, once the probe that it waits for has ended.  Several rounds, since it may
# be just about to start the next probe, or to go to the background.
ours() { case " $ids " in *" ${1%:*} "*) ;; *) return 1 ;; esac; }
abort() {
  starting='' aborted=' ' probes=''
  for file in $(grep -lz '^OCF_RESOURCE_INSTANCE=' /proc/[0-9]*/environ 2>/dev/null); do
    process=${file#/proc/} process=${process%/environ}
    id=$({ tr '\0' '\n' <"$file"; } 2>/dev/null | sed -n 's/^OCF_RESOURCE_INSTANCE=//p' | head -n 1)
    ours "$id" || continue
    case $({ tr '\0' ' ' <"/proc/$process/cmdline"; } 2>/dev/null) in
      # The agent, and those of earlier versions.
      *'/launch service.agent start '* | *'service.main()) start '* | *'/sirikata/service start '*)
        # Until its stop has ended, the unit is the former one.
        ! [ -e "/run/resource-agents/sirikata-service-$id.service.stopping" ] || continue
        parent_and_age=$(ps -o ppid= -o etimes= -p "$process") || continue
        set -- $parent_and_age
        if [ "$(cat "/proc/$1/comm" 2>/dev/null)" = pacemaker-execd ]; then
          starting=yes
          [ "$background" ] || [ "$2" -ge 3 ] || continue
        else
          [ "$background" ] || continue
        fi
        aborted="$aborted$id "
        systemctl stop --no-block "sirikata-service-$id" 2>/dev/null || :
        ;;
      'timeout --kill-after=1 '* | '/usr/bin/timeout --kill-after=1 '*) probes="$probes $id/$process" ;;
    esac
  done
  for probe in $probes; do
    case $aborted in *" ${probe%/*} "*) kill "${probe#*/}" 2>/dev/null || : ;; esac
  done
  [ "$starting" ]
}
end=$(( $(uptime) + 5 ))
while abort && [ "$(uptime)" -lt "$end" ]; do sleep 0.2; done
