# shellcheck shell=sh
# Functions about the resource $id in the cluster's configuration, the CIB.  cibadmin(8), crm_resource(8)
command -v cibadmin >/dev/null || fail 'pacemaker is not installed'
last() { printf '%s\n' "$1" | tail -n 1; }
# has XPATH: whether something in the configuration matches.  A question that fails is not taken for a no.
has() {
  code=0
  said=$(cibadmin --query --xpath "$1" --node-path 2>&1) || code=$?
  case $code in 0) return 0 ;; 105) return 1 ;; *) fail "the cluster does not answer: $(last "$said")" ;; esac
}
require() { has "//resources//primitive[@id='$id']" || fail "the cluster has no resource $id"; }
# whole ID: prints the name by which crm_resource means all copies of a service.  Its id does not, if they have numbers.
whole() { if has "//clone[@id='$1.copies']//nvpair[@name='globally-unique']"; then echo "$1.copies"; else echo "$1"; fi; }
# answer COMMAND...: what it prints; one that fails is repeated for some seconds.  105: there is nothing.
# `surely` prints nothing.
answer() {
  for try in 1 2 3 4 5 6 7 8 9 10; do
    code=0
    seen=$("$@" 2>/dev/null) || code=$?
    case $code in 0 | 105) printf '%s\n' "$seen"; return ;; esac
    sleep 0.5
  done
  return 1
}
surely() { answer "$@" >/dev/null; }
