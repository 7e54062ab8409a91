# shellcheck shell=sh
# Restarts the Patroni of the database $id, if it runs.
unit=sirikata-patroni@$id.service
if ! said=$(LC_ALL=C systemctl try-restart "$unit" 2>&1); then
  case $said in
    # Pacemaker recovers the server, which restarts it as well.  Its stop is awaited, so that the former process is gone.
    *canceled*) while [ "$(systemctl show --value --property=ActiveState "$unit")" = deactivating ]; do sleep 0.2; done ;;
    *) fail "$said" ;;
  esac
fi
