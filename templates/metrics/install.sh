# shellcheck shell=sh
# Installs the $packages of exporters.  Their own units, which listen on every address, never start.
must() { said=$("$@" 2>&1) || fail "$said"; }

by_others=$(installations)

# Backups in a shared folder belong to the id of this user, which the packages' user would take.
if [ "$reserve_postgres" ] && ! getent passwd postgres >/dev/null; then
  must adduser --system --group --home /var/lib/postgresql --no-create-home --shell /bin/bash postgres
fi

# The guards stay until the units are disabled, so they also hold after a power cut in between.
for package in $packages; do
  file=$(guard "$package")
  install -d "${file%/*}"
  printf '%s\n' '# Left by an interrupted installation of sirikata-cluster: fab up NAME' \
    '[Unit]' "ConditionPathExists=!$file" >"$file"
  sync "$file"
done
# shellcheck disable=SC2086  # a list
must /usr/local/lib/sirikata-cluster/install-packages $packages
for package in $packages; do
  must systemctl disable "$(own_unit "$package")"
  file=$(guard "$package")
  rm "$file"
  rmdir "${file%/*}" 2>/dev/null || :
done
systemctl daemon-reload

[ -n "$by_others" ] || accept_installations
