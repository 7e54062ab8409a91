# shellcheck shell=sh
# Deletes the $attribute that keeps $nodes out of the DNS records.
for node in $nodes; do
  attrd_updater --name="$attribute" --delete --node="$node"
done
