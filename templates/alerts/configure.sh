# shellcheck shell=sh
# Replaces the settings of the alerts by standard input.  The monitor notices that by itself.
settings=/etc/sirikata-cluster/alerts
new=$(mktemp "$settings.XXXXXX") # which only root can read
trap 'rm -f "$new"' EXIT
cat >"$new"
# Without its end, the connection broke.
[ "$(wc -l <"$new")" = 2 ] || fail 'the settings of the alerts did not arrive completely'
sync "$new"
mv -f "$new" "$settings"
sync "${settings%/*}"
