# shellcheck shell=sh
# Starts etcd on this node for the first time.
#   members   NAME=URL of all members, with commas
#   state     new or existing
#   token     distinguishes a new cluster from earlier ones
trap 'rm -f /run/sirikata-etcd.join' EXIT
trap 'exit 1' HUP INT TERM
printf 'ETCD_INITIAL_CLUSTER%s\n' "=$members" "_STATE=$state" "_TOKEN=$token" >/run/sirikata-etcd.join
systemctl enable --quiet --now sirikata-etcd.service
deadline=$(($(uptime) + 60))
until [ -e /var/lib/sirikata-etcd/member/wal ]; do
  [ "$(uptime)" -lt "$deadline" ] || fail "etcd does not start: $(journalctl --identifier=etcd --lines=1 --output=cat)"
  sleep 0.1
done
flush
