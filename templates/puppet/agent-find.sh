# shellcheck shell=sh
# Where the agent keeps its settings: sets `confdir` and `facter`.
# Debian's packages use the folder $debians, the vendor's own $vendors; starting Ruby to ask takes a second.
if [ -x /opt/puppetlabs/bin/puppet ] && [ -d "$vendors" ]; then
  confdir=$vendors facter=/etc/puppetlabs/facter/facter.conf
elif [ -d "$debians" ]; then
  confdir=$debians facter=/etc/facter/facter.conf
else
  confdir=$(puppet config print confdir) facter=/etc/puppetlabs/facter/facter.conf
fi
