# shellcheck shell=sh
# Installs PostgreSQL of that $version, Patroni, etcd and the $locales; pgBackRest if there is a place for a $backup.
# What the host has already stays as it is, and nothing new is started.
has() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }
must() { said=$("$@" 2>&1) || fail "$said"; }

by_others=$(installations)

if ! has "postgresql-$version"; then
  # Else the package would create and start a database of its own.
  install -d /etc/postgresql-common/createcluster.d
  echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/sirikata-cluster.conf
fi
# Its user gets the same id as on earlier nodes, which own the backups; the user etcd would take that id.
has postgresql-common || must /usr/local/lib/sirikata-cluster/install-packages postgresql-common
set --
for package in locales procps "postgresql-$version" python3-etcd patroni ${backup:+pgbackrest}; do
  has "$package" || set -- "$@" "$package"
done
if has etcd-server; then
  [ "$#" = 0 ] || must /usr/local/lib/sirikata-cluster/install-packages "$@"
elif [ -e /etc/systemd/system/etcd.service ]; then
  fail "this host has an etcd.service of its own, which Debian's package etcd-server would change. Install that package yourself first"
else
  must /usr/lib/sirikata-cluster/install-daemon etcd.service etcd-server "$@"
fi

for name in $locales; do
  if locale -a | grep -qxF "${name%.*}.utf8"; then continue; fi
  [ -e "/usr/share/i18n/locales/${name%.*}" ] || fail "Debian has no locale $name: see /usr/share/i18n/SUPPORTED"
  # An upgrade of the package keeps only the locales in this file.
  grep -qxF "$name UTF-8" /etc/locale.gen || echo "$name UTF-8" >>/etc/locale.gen
  must localedef --inputfile="${name%.*}" --charmap=UTF-8 "$name"
  flush
done

[ -n "$by_others" ] || accept_installations
