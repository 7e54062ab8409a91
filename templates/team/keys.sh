# shellcheck shell=sh
# Compares the authorized_keys of the $account, by default the one that has logged in, with the keys of operators.
#   wanted, revoked   public keys, as TYPE:BASE64
#   mode              `look` prints `+ KEY` and `- KEY` for the differences; `apply` also removes them
#   notes             the file from which the release of an existing host learns what to remove
account=${account:-${SUDO_USER:-root}}
account_home=$(getent passwd "$account" | cut -d : -f 6)
[ -n "$account_home" ] || fail "there is no account $account"
file=$account_home/.ssh/authorized_keys
# The account may have replaced its files by links, so root does not write them.
as_account() { setpriv --reuid="$account" --regid="$(id -g "$account")" --init-groups "$@"; }

before=$(as_account cat "$file" 2>/dev/null || :)
after=$before
for key in $wanted; do
  if printf '%s\n' "$before" | grep -v '^ *#' | grep -qF "${key#*:}"; then continue; fi
  echo "+ $key"
  line="${key%%:*} ${key#*:} sirikata-cluster"
  after=$(printf '%s\n%s' "$after" "$line")
  if [ "$mode" = apply ] && [ -d "${notes%/*}/before" ]; then echo "key $file $line" >>"$notes"; fi
done
for key in $revoked; do
  if ! printf '%s\n' "$before" | grep -qF "${key#*:}"; then continue; fi
  echo "- $key"
  after=$(printf '%s\n' "$after" | grep -vF "${key#*:}" || :)
done

if [ "$mode" = apply ] && [ "$after" != "$before" ]; then
  # shellcheck disable=SC2016  # for the inner shell
  printf '%s\n' "$after" | as_account sh -c 'umask 077 && mkdir -p "${1%/*}" && cat >"$1.new" && sync "$1.new" && mv -f "$1.new" "$1"' sh "$file"
  as_account sync "${file%/*}"
fi
