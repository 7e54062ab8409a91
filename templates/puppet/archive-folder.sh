# shellcheck shell=sh
# Before archive-receive.sh: the archives are for the Puppet master.
find_home || fail 'this Puppet master does not serve the cluster yet (fab puppet.master.config)'
folder=$home/files/sirikata
install -d -m 750 -o root -g puppet "$folder"
group=puppet
# An upload may take long, and needs no lock.
exec 9>&-
