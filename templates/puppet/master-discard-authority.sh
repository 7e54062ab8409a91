# shellcheck shell=sh
# Stops the cluster's own server, and deletes its authority and its certificate.  It creates new ones at its next start.
folders=$(puppet config print --section server cadir ssldir)
systemctl stop puppetserver
printf '%s\n' "$folders" | while read -r _ _ folder; do
  [ ! -d "$folder" ] || find "$folder/" -type f -delete
done
flush
