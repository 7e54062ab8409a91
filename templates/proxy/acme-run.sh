# shellcheck shell=sh
# Lets the cluster's ACME client order what is due now, and waits for it.
systemctl start "sirikata-acme-$id.service"
