# shellcheck shell=sh
# What a host is and has; changes nothing.  Standard input: names to look up, a line each, with a TCP port where one is to be
# tried.  Output: lines `FIELD VALUE`, for the fields of Survey.
#   home   the folder of a member's records
set +e
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/puppetlabs/bin
export PATH
echo "clock $(date +%s.%N)"
whether() { if "$@" >/dev/null 2>&1; then echo true; else echo false; fi; }

(
  # shellcheck source=/dev/null
  . /etc/os-release 2>/dev/null || :
  printf 'os %s\nrelease %s\nsystem %s\n' "${ID-}" "${VERSION_ID-}" "${PRETTY_NAME-}"
)
echo "architecture $(dpkg --print-architecture 2>/dev/null)"
echo "hostname $(uname -n)"
echo "systemd $(whether test -d /run/systemd/system)"
echo "apt $(whether command -v apt-get)"
# With an owner that does not exist dpkg refuses everything; its own audit does not look there.
audit() {
  dpkg --audit 2>&1
  while read -r user group _; do
    case $user in '#'*) ;; *) getent passwd "$user" >/dev/null || echo "unknown user '$user' in /var/lib/dpkg/statoverride" ;; esac
    case $group in '#'*) ;; *) getent group "$group" >/dev/null || echo "unknown group '$group' in /var/lib/dpkg/statoverride" ;; esac
  done </var/lib/dpkg/statoverride
}
echo "dpkg $(audit | head -n 1)"
if command -v ip >/dev/null; then
  ip -o address show scope global | awk '{ sub("/.*", "", $4); print "addresses " $4 }'
else
  for address in $(hostname -I); do echo "addresses $address"; done
fi
echo "free $(df -Pm / | awk 'NR == 2 { print $4 }') $(df -Pm /var | awk 'NR == 2 { print $4 }')"
[ -d "$volumes" ] || volumes=${volumes%/*}
echo "storage $(findmnt --noheadings --output=FSTYPE,OPTIONS --target="$volumes" | tail -n 1)"

[ ! -s "$home/cluster" ] || echo "member $(head -n 1 "$home/cluster")"
echo "joined $(whether test -d "$home/before" -a ! -e "$home/leaving")"
echo "firewall $(whether nft list table inet sirikata_cluster)"

conf=/etc/corosync/corosync.conf
echo "corosync_active $(whether systemctl --quiet is-active corosync)"
[ ! -e "$conf" ] || echo "cluster_name $(sed -n 's/^[[:space:]]*cluster_name:[[:space:]]*//p' "$conf" | head -n 1)"

# As agent-setup reads it: where the makers' own packages are, their configuration counts.
if [ -x /opt/puppetlabs/bin/puppet ] && [ -d /etc/puppetlabs/puppet ]; then
  conf=/etc/puppetlabs/puppet/puppet.conf
else
  conf=/etc/puppet/puppet.conf
fi
echo "agent_conf $conf"
echo "agent_server $(sed -n 's/^[[:space:]]*server[[:space:]]*=[[:space:]]*//p' "$conf" 2>/dev/null | tail -n 1)"
echo "puppetserver_active $(whether systemctl --quiet is-active puppetserver puppet-master)"

# PROTOCOL PORT STATE: who holds it; without ss, which small systems lack.
holders() {
  cat "/proc/net/$1" "/proc/net/${1}6" 2>/dev/null \
    | awk -v port="$(printf ':%04X' "$2")" -v state="$3" 'substr($2, length($2) - 4) == port && $4 == state { print $10 }' \
    | sort -u | while read -r inode; do
      for descriptor in /proc/[0-9]*/fd/*; do
        if [ "$(readlink "$descriptor" 2>/dev/null)" = "socket:[$inode]" ]; then
          process=${descriptor#/proc/}
          echo "ports $1 $2 $(cat "/proc/${process%%/*}/comm")"
          break
        fi
      done
    done | sort -u
}
# Sockets that are not connected: 07; that listen: 0A.
holders udp 5405 07
holders tcp 8140 0A

while read -r name port; do
  [ -n "$name" ] || continue
  echo "names $name" "$(getent ahosts "$name" | awk '!seen[$1]++ { printf "%s%s", sep, $1; sep = " " }')"
  # A refusal is an answer: its server may come later.  Only bash opens connections by itself.
  if [ -n "$port" ] && command -v bash >/dev/null; then
    # shellcheck disable=SC2016  # for bash
    timeout 3 bash -c ': <"/dev/tcp/$0/$1"' "$name" "$port" 2>/dev/null
    if [ $? = 124 ]; then echo "silent $name"; fi
  fi
done
exit 0
