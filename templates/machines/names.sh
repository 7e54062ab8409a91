# shellcheck shell=sh
# Makes the names of a cluster's machines known on one of them.  Standard input: lines for /etc/hosts.
#   saved   the file from which the machine repairs these lines by itself; empty: it does not
lines=$(cat)
# In images of clouds, cloud-init writes /etc/hosts anew at each boot.
if [ -d /etc/cloud/cloud.cfg.d ]; then echo 'manage_etc_hosts: false' >/etc/cloud/cloud.cfg.d/99_sirikata_hosts.cfg; fi
if [ "$saved" ]; then
  [ -d "${saved%/*}" ] || mkdir -m 0755 "${saved%/*}"
  printf '%s\n' "$lines" >"$saved.new"
  chmod 644 "$saved.new"
  sync "$saved.new"
  mv "$saved.new" "$saved"
  sync "${saved%/*}"
fi
printf '%s\n' "$lines" | replace_hosts
