# shellcheck shell=sh
# Has the cluster forget that the resources $ids failed, so that those which are to run are tried again at once.
# It also deletes the node $attributes, wherever they are set.
for name in $attributes; do
  for node in $(attrd_updater --name="$name" --query --all 2>/dev/null | sed -n 's/^name="[^"]*" host="\([^"]*\)".*/\1/p'); do
    attrd_updater --name="$name" --node="$node" --delete || :
  done
done
for each in $ids; do
  crm_resource --cleanup --resource "$(whole "$each")" >/dev/null 2>&1 || :
done
