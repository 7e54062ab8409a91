# shellcheck shell=sh
# Waits until the services $running run and none of $stopped is active, or until the cluster has settled, for $seconds at most.
# Prints `reached`, `settled` or `waiting`, then crm_mon's XML.
reached() {
  [ "$running$stopped" ] || return 1
  now=$(crm_mon --output-as=xml --include=none,resources,attributes --inactive 2>/dev/null) || return 1
  active=" $(printf '%s\n' "$now" | sed -n 's/^ *<resource id="\([^":]*\).* active="true".*/\1/p' | tr '\n' ' ')"
  started=$(printf '%s\n' "$now" |
    sed -nE 's/^ *<resource id="([^":]*).* role="(Started|Promoted)".* active="true".* failed="false".*/\1/p')
  starting=$(printf '%s\n' "$now" | sed -n 's/^ *<attribute name="sirikata-starting-\([^":]*\).*/\1/p')
  stopping=" $(printf '%s\n' "$now" | sed -n 's/^ *<attribute name="sirikata-stopping-\([^":]*\).*/\1/p' | tr '\n' ' ')"
  for each in $running; do [ "$(count "$each" $started)" -gt "$(count "$each" $starting)" ] || return 1; done
  for each in $stopped; do case $active$stopping in *" $each "*) return 1 ;; esac; done
}
# count WORD WORDS...: how often it is among them.
count() {
  word=$1 number=0
  shift
  for other; do [ "$other" != "$word" ] || number=$((number + 1)); done
  echo "$number"
}
end=$(( $(uptime) + seconds )) said='' calm=0 looks=0
until [ "$said" ]; do
  # The coordinator is asked less often, since that takes longer.
  if reached; then said=reached
  elif [ $((looks = (looks + 1) % 3)) -eq 0 ] && settled; then said=settled
  elif [ "$(uptime)" -ge "$end" ]; then said=waiting
  else sleep 0.05
  fi
done
echo "$said"
crm_mon --output-as=xml || :
