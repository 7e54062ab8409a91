# shellcheck shell=sh
# Prints what this node has of the database $id, as lines of key=value.  core/postgresql/patroni.py describes them.
#   programs locales   what it should have
#   launcher           the revision of the program that should have started its Patroni
installed=yes
for program in $programs; do [ -x "$program" ] || installed=''; done
for name in $locales; do locale -a | grep -qxF "${name%.*}.utf8" || installed=''; done
echo "installed=$installed"
grep -s '^port=' "/etc/sirikata-cluster/postgresql/$id" || :
[ ! -e "$etc/conf.d/zz-sirikata-cluster.conf" ] || echo unconverted=yes
[ ! -e "$etc/pending" ] || echo pending=yes
if [ -e "$etc" ] || [ "$(ls -A "$data" 2>/dev/null)" ]; then echo occupied=yes; fi
if [ -e "$data/PG_VERSION" ] && [ ! -e "$data.unfinished" ]; then echo data=yes; fi
for file in "$data"/pg_wal/*.history; do [ ! -e "$file" ] || echo "timeline=$(basename "$file" .history)"; done
for link in "$data"/pg_tblspc/*; do [ ! -L "$link" ] || echo "tablespace=$(readlink "$link")"; done
sed -n "s/^__version__ = '\(.*\)'/patroni=\1/p" /usr/lib/python3/dist-packages/patroni/version.py 2>/dev/null || :
pid=$(systemctl show --value --property=MainPID "sirikata-patroni@$id.service")
variables=$(tr '\0' '\n' 2>/dev/null <"/proc/$pid/environ") || variables=''
case $variables in '' | *"SIRIKATA_LAUNCHER=$launcher"*) ;; *) echo outdated=yes ;; esac
folder=$data
until [ -d "$folder/" ]; do folder=${folder%/*}; done
df -Pm "$folder/" | awk 'NR == 2 { print "disk=" $2; print "free=" $4 }'
ss -Hltn | awk '{ sub(/.*:/, "", $4); print "listening=" $4 }'
sha256sum "$etc"/* "$etc"/*/* "/etc/sirikata-cluster/postgresql/$id" /etc/systemd/system/sirikata-p* /usr/lib/ocf/resource.d/sirikata/p* \
  /usr/local/lib/sirikata-cluster/p* /usr/local/lib/sirikata-cluster/patroni/* 2>/dev/null | sed 's/^/file=/'
