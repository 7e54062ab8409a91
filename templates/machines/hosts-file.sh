# shellcheck shell=sh
# Replaces our block in /etc/hosts by the lines of the standard input.  If a provider's user-data have `manage_etc_hosts: true`,
# which overrides our settings, cloud-init writes that file from its template at each boot; so the template gets the block, too.
replace_hosts() {
  block=$(echo '# sirikata-cluster begin' && cat && echo '# sirikata-cluster end')
  for listing in /etc/cloud/templates/hosts.debian.tmpl /etc/hosts; do
    [ -e "$listing" ] || continue
    {
      sed -e '/^# sirikata-cluster begin/,/^# sirikata-cluster end/d' -e '$a\' "$listing"
      printf '%s\n' "$block"
    } >"$listing.sirikata"
    chmod 644 "$listing.sirikata"
    sync "$listing.sirikata"
    mv "$listing.sirikata" "$listing"
    sync "${listing%/*}"
  done
}
