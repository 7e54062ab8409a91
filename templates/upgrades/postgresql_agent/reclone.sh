# shellcheck shell=sh
# Re-creates this standby of an unconverted database in its place.  Pacemaker stops a server without the attribute, and the unit
# clones a stopped server that is marked as unfinished.
unit=sirikata-postgresql@$id.service
trap 'systemctl start "$unit"; rm -rf "$dir"' EXIT
systemctl stop "$unit"
attrd_updater --name "postgresql-$id" --delete
deadline=$(($(uptime) + 300))
while control status >/dev/null 2>&1; do
  [ "$(uptime)" -lt "$deadline" ] || fail "Pacemaker does not stop the standby of $id"
  sleep 0.5
done
own touch "$data.unfinished"
sync "$data.unfinished"
rm -rf "$data.new" "$data"/pg_tblspc/*/"PG_${version}_"*
