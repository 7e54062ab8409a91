# shellcheck shell=sh
# Asks the deployment of an $application to stop for that $holder.  The request counts for a few seconds: lock.sh.
[ ! -d "$folder" ] || echo "$holder" >"$folder/stop.$application"
