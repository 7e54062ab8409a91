# shellcheck shell=sh
# Prints the packages that have a security update in apt's present lists.  apt takes a second for that, so the answer is kept
# until the lists or the installed packages change.
answer=/run/sirikata-cluster/security-updates
if [ ! -e "$answer" ] || [ "$(find /var/lib/apt/lists /var/lib/dpkg/status -maxdepth 0 -newer "$answer")" ]; then
  mkdir -p "${answer%/*}"
  apt-get --simulate -o Debug::NoLocking=true dist-upgrade 2>/dev/null |
    awk '$1 == "Inst" && tolower($0) ~ /-security/ { print $2 }' >"$answer.$$"
  mv "$answer.$$" "$answer"
fi
cat "$answer"
