# shellcheck shell=sh
# enable_units UNIT...: has them start at boot.  `systemctl enable` would call the packages' init scripts, too, which takes up
# to 3 s and makes the same links.
enable_units() {
  for unit; do
    if systemctl is-enabled --quiet "$unit" 2>/dev/null; then continue; fi
    systemctl --quiet --no-reload add-wants multi-user.target "$unit"
    sync /etc/systemd/system/multi-user.target.wants
  done
}
