# shellcheck shell=sh
# Puts files in place.  Standard input: a tar with `files`, `folders`, `restart`, and the files themselves in root/.  Prints
# `changed PATH` for each that differed.  Sets `pending`, the file that says that the server must be restarted.
#   cluster confdir environments   the cluster's name; the server's folders
#   module                         the folder of the cluster's module: files that are not in the tar are removed from it
pending=$confdir/sirikata-cluster/restart-pending
# Left by a run that was killed: this one holds the lock.
rm -rf "$confdir"/.sirikata-cluster.*
stage=$(mktemp -d "$confdir/.sirikata-cluster.XXXXXX")
trap 'rm -rf "$stage"' EXIT
trap 'exit 129' HUP INT TERM PIPE
tar -xpf - -C "$stage" --same-owner

# Folders that only the server may enter.
while read -r path; do
  [ "$(stat -c '%a %U %G' "$path" 2>/dev/null)" = '750 root puppet' ] || install -d -m 750 -g puppet "$path"
done <"$stage/folders"

# Once the folder of environments exists, the server wants this one in it, and cannot create it.
mkdir -p "$environments/production"

# describe ROOT: for each of the files below it, a line with its checksum and one with its mode and owners.
describe() {
  cd "$1" || exit
  cut -c2- "$stage/files" | xargs -d '\n' sh -c 'sha256sum -z -- "$@" | tr "\0" "\n"; stat -c "%a:%U:%G  %n" -- "$@"' sh 2>/dev/null || :
}
(describe /) >"$stage/installed"
(describe "$stage/root") | grep -Fxvf "$stage/installed" | sed 's|^[^ ]*  |/|' >"$stage/differing"

# Each file is synced, and then renamed into place: a request finds the old one or the new one, also after a power cut.
[ ! -s "$stage/differing" ] || sync --file-system "$stage"
if grep -Fxqf "$stage/differing" "$stage/restart"; then mkdir -p "${pending%/*}"; : >"$pending"; fi
grep -Fxf "$stage/differing" "$stage/files" | while read -r path; do
  [ -d "${path%/*}" ] || mkdir -p "${path%/*}"
  mv -f "$stage/root$path" "$path"
  printf 'changed %s\n' "$path"
done

# Files of an older version of the module.
find "$module" -type f | grep -Fxvf "$stage/files" | while read -r path; do
  rm -f "$path"
  printf 'changed %s\n' "$path"
done

sync --file-system "$confdir" "$environments"

# The server reads its certificate only at its start.
[ ! -e "$pending" ] || prolong

# Refused requests of this cluster stay there, and keep a valid one of the same name out.
for ca in "$confdir/puppetserver" "$confdir/../puppetserver" /var/lib/puppet/ssl "$confdir/ssl"; do
  find "$ca/ca/requests" -name "*.$cluster.pem" -delete 2>/dev/null || true
done

# Waiting for the server: what master-restart.sh and master-reload.sh share.
#   timeout   seconds until the server must be up
state=$(unit_state puppetserver)
show() { systemctl show -p "$1" --value puppetserver; }
# The log of the process that runs now, or ran last.
logged() { journalctl -q -o cat --no-pager "_SYSTEMD_INVOCATION_ID=$(show InvocationID)"; }
# Like `fail`, with the last lines of the server's log.
give_up() {
  words=$(logged | grep -E '^(Caused by|Exception)|ERROR' | cut -c1-300 | tail -n 3)
  [ -n "$words" ] || words=$(logged | tail -n 3)
  fail "$1
$words"
}
# await COMMAND: until it succeeds; fails if the server has failed.
await() {
  looks=0
  until "$1"; do
    looks=$((looks + 1))
    [ "$looks" -lt $((timeout * 5)) ] || give_up "the Puppet server is not up after $timeout s"
    if [ $((looks % 10)) = 0 ]; then
      if [ "$(systemctl is-active puppetserver || true)" = failed ]; then give_up 'the Puppet server does not start'; fi
      # A server that failed may stay as a process, which systemd waits for until its own timeout.
      if logged | grep -q '^Exception in thread "main"'; then
        systemctl kill -s KILL puppetserver
        systemctl stop puppetserver
        give_up 'the Puppet server does not start'
      fi
    fi
    sleep 0.2
  done
}
