# shellcheck shell=sh
# What has the server sign this machine's request for a certificate.
#   cluster token   the cluster's name, and what proves the membership

# put MODE FILE <content: replaces a file if it differs.
put() {
  mkdir -p "${2%/*}"
  new=$(mktemp "$2.XXXXXX")
  cat >"$new"
  chmod "$1" "$new"
  if cmp -s "$new" "$2" && [ "$(stat -c %a "$2")" = "${1#0}" ]; then
    rm -f "$new"
    return
  fi
  sync "$new"
  mv -f "$new" "$2"
  sync "${2%/*}"
}

# put_proof FILE (Puppet documentation, "CSR attributes and certificate extensions").
put_proof() {
  put 0600 "$1" <<TOKEN
---
custom_attributes:
  1.2.840.113549.1.9.7: $token
extension_requests:
  pp_cluster: $cluster
TOKEN
}
