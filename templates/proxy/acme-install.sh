# shellcheck shell=sh
# Sets up the cluster's ACME client on the Puppet master, and starts its timer.
# Standard input is a tar of its folder `acme`, and of `files` with the certificates that the cluster has.
#   checksum   identifies the first of them
find_home || fail 'this Puppet master does not serve the cluster yet (fab puppet.master.config)'
[ -d /run/systemd/system ] || fail 'the Puppet master needs systemd to renew certificates'
tar -xf - -C "$dir"
if ! command -v dehydrated >/dev/null; then
  by_others=$(installations)
  install_packages dehydrated >&2
  [ -n "$by_others" ] || accept_installations
fi

unit=sirikata-acme-$id
systemctl stop "$unit.timer" "$unit.service" 2>/dev/null || :
# First, so that the client orders none of them again.
for file in "$dir"/files/*.pem; do
  [ -e "$file" ] || continue
  install -m 640 -g puppet "$file" "$home/files/.certificate"
  sync "$home/files/.certificate"
  mv -f "$home/files/.certificate" "$home/files/${file##*/}"
done
rm -rf "$home/acme"
install -d -m 700 "$home/acme"
cp -p "$dir"/acme/* "$home/acme"

cat >"/etc/systemd/system/$unit.service" <<END
# Written by sirikata-cluster, which replaces this file.
[Unit]
Description=Order the certificates of the cluster $cluster

[Service]
Type=oneshot
ExecStart=$home/acme/renew
TimeoutStartSec=10min
LogLevelMax=notice
SyslogLevel=notice
END
cat >"/etc/systemd/system/$unit.timer" <<END
# Written by sirikata-cluster, which replaces this file.
[Timer]
OnActiveSec=60
OnUnitInactiveSec=60
AccuracySec=1

[Install]
WantedBy=timers.target
END
systemctl daemon-reload
systemctl enable --quiet --no-reload --now "$unit.timer"
flush
echo "$checksum" >"$home/acme/checksum"
sync "$home/acme/checksum" "$home/acme"
