# shellcheck shell=sh
# Makes a machine that was launched otherwise like one that booted with our user-data: the administrator's account, the host
# name, and what runs at first boot.  As root; idempotent.  Standard input: public keys for the account.
#   user   the account
#   name   the node's name
#   home   where its state before is recorded, as far as it is: what is changed here is noted there first, for its release
umask 022
note() {
  if [ -d "$home/before" ] && ! grep -qsxF "$*" "$home/adopted"; then
    printf '%s\n' "$*" >>"$home/adopted"
    sync "$home/adopted"
  fi
}
if ! id "$user" >/dev/null 2>&1; then
  group=
  if getent group "$user" >/dev/null; then group="--gid $user"; fi
  note account "$user"
  # shellcheck disable=SC2086  # two words or none
  useradd --create-home --shell /bin/bash $group "$user"
fi
account_home=$(getent passwd "$user" | cut -d: -f6)
mkdir -p "$account_home/.ssh"
touch "$account_home/.ssh/authorized_keys"
while read -r key; do
  if grep -qxF "$key" "$account_home/.ssh/authorized_keys"; then continue; fi
  # With an account that goes, its keys go.
  grep -qsxF "account $user" "$home/adopted" || note key "$account_home/.ssh/authorized_keys $key"
  printf '%s\n' "$key" >>"$account_home/.ssh/authorized_keys"
done
chmod 700 "$account_home/.ssh"
chmod 600 "$account_home/.ssh/authorized_keys"
chown -R "$user": "$account_home/.ssh"
if [ "$user" != root ]; then
  rule=/etc/sudoers.d/90-sirikata-cluster
  printf '%s ALL=(ALL) NOPASSWD:ALL\n' "$user" >"$rule.new"
  chmod 440 "$rule.new"
  sync "$rule.new"
  mv "$rule.new" "$rule"
fi
if [ "$(uname -n)" != "$name" ]; then note hostname "$(uname -n)"; fi
hostnamectl set-hostname "$name"
if [ -d /etc/cloud/cloud.cfg.d ]; then echo 'preserve_hostname: true' >/etc/cloud/cloud.cfg.d/99_sirikata_hostname.cfg; fi
flush
