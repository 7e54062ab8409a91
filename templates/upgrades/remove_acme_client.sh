# shellcheck shell=sh
# Removes the ACME client that an earlier version has set up on the Puppet master.
if [ -e "/etc/systemd/system/sirikata-acme-$id.timer" ]; then
  systemctl disable --quiet --now "sirikata-acme-$id.timer"
  systemctl stop "sirikata-acme-$id.service"
  rm -f "/etc/systemd/system/sirikata-acme-$id.service" "/etc/systemd/system/sirikata-acme-$id.timer"
fi
if find_home; then rm -rf "$home/acme" "$home"/files/acme-*.pem; fi
flush
