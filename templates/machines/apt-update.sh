# shellcheck shell=sh
# apt_update: fetch the package lists.  Fails within a minute if a mirror does not answer, unless the machine has a timeout
# of its own.  apt-transport-http(1)
apt_update() {
  set -- -o Acquire::Retries=1 -o Acquire::http::Timeout=12
  [ -z "$(apt-config shell timeout Acquire::http::Timeout)" ] || set --
  # A timer may be fetching them, and apt does not wait for that lock.
  tries=0
  until fetched=$(apt-get -q -o APT::Update::Error-Mode=any "$@" update </dev/null 2>&1); do
    tries=$((tries + 1))
    case $fetched in *'Could not get lock'*) [ "$tries" -ge 60 ] || { sleep 2; continue; } ;; esac
    printf '%s\n' "$fetched"
    return 1
  done
  sync --file-system /var/lib/apt
}
