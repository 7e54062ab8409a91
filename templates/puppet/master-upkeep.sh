# shellcheck shell=sh
# What follows the start of the server.
#   own   not empty for the cluster's own machine

# Its first start has created the authority.
prolong

# It has stored these before it was told not to.
if [ -x "$prolong" ] && grep -qx 'reports = none' "$confdir/puppet.conf"; then
  rm -rf /var/lib/puppetserver/reports/*."$cluster"
fi

# That machine has no agent to do this.
timer=sirikata-updates.timer
if [ "$own" ] && [ -e "/etc/systemd/system/$timer" ] && ! systemctl is-active --quiet "$timer"; then
  systemctl daemon-reload
  enable_units "$timer"
  systemctl start "$timer"
fi
