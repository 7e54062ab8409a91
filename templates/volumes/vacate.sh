# shellcheck shell=sh
# Keeps the $resources off $node, for a quarter of an hour should this machine die, and lets those of an earlier call return.
# The constraints have ids that begin with $prefix, so those of other tools stay.
said=$(cibadmin --delete-all --force --xpath "//rsc_location[starts-with(@id,'$prefix')]" 2>&1) || fail "$said"
end=$(date --utc --date='+15 minutes' '+%F %TZ')
for resource in $resources; do
  id=$prefix$resource
  said=$(
    cibadmin --create --scope constraints --xml-pipe 2>&1 <<END
<rsc_location id="$id" rsc="$resource">
  <rule id="$id.rule" score="-INFINITY" boolean-op="and">
    <expression id="$id.node" attribute="#uname" operation="eq" value="$node"/>
    <date_expression id="$id.end" operation="lt" end="$end"/>
  </rule>
</rsc_location>
END
  ) || fail "$said"
done
