# shellcheck shell=sh
# Gives a server on one of the user's hosts a new authority, if its present one serves only this cluster.  Otherwise prints
# `ours NAME` for each certificate of the cluster, and `other NAME` for each reason to keep the authority.
#   cluster   the cluster's name
settings=$(puppet config print --section server cadir ssldir certname confdir)
setting() { printf '%s\n' "$settings" | sed -n "s/^$1 = //p"; }
cadir=$(setting cadir)
ssldir=$(setting ssldir)
former=$(setting confdir)/sirikata-cluster/former-authority.tar

signed() {
  for file in "$cadir"/signed/*.pem; do
    name=$(basename "$file" .pem)
    case $name in
      '*' | "$(setting certname)") ;;
      *.*."$cluster") echo "other $name" ;;
      *."$cluster") echo "ours $name" ;;
      *) echo "other $name" ;;
    esac
  done
}
# An authority that Puppet has not generated itself belongs to the user's own hierarchy.
imported() {
  [ ! -s "$cadir/ca_crt.pem" ] || openssl crl2pkcs7 -nocrl -certfile "$cadir/ca_crt.pem" |
    openssl pkcs7 -print_certs -noout | sed -n '/Puppet.* CA/d; s/^subject=/other /p'
}
certificates=$(signed; imported)
if printf '%s\n' "$certificates" | grep -q '^other '; then
  printf '%s\n' "$certificates"
  exit 0
fi

systemctl stop puppetserver
if [ ! -e "$former" ]; then
  (umask 077 && tar --create --absolute-names --file="$former.new" "$cadir/" "$ssldir/")
  flush
  mv "$former.new" "$former"
fi
find "$cadir/" "$ssldir/" -type f -delete
flush
systemctl reset-failed puppetserver 2>/dev/null || true
systemctl start puppetserver || fail 'the Puppet server does not start with a new certificate authority'
flush
