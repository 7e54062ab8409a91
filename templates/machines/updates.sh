# shellcheck shell=sh
# Prints the number of packages for which Debian has an update.
said=$(apt_update) ||
  fail "its package lists cannot be updated; see /etc/apt: $(printf '%s\n' "$said" | sed -n 's/^E: //p' | head -n 1)"
said=$(apt --simulate dist-upgrade) || fail "apt-get: $(printf '%s\n' "$said" | tail -n 1)"
printf '%s\n' "$said" | grep -c '^Inst ' || :
