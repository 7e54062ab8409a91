# shellcheck shell=sh
# What runs at first boot.  First contact runs it again if it was interrupted, or failed.
cd /var/lib/sirikata-cluster || exit
# First, so that it holds whatever becomes of the rest.
if [ -e keep-lifetime ]; then sh ./keep-lifetime; fi
if [ -e take-name ]; then sh ./take-name; fi
sh ./puppet-setup
flush
touch set-up.done
