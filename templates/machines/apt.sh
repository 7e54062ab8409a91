# shellcheck shell=sh
# apt ARGUMENT...: apt-get(8) without a question; configuration files that were changed stay as they are.
# install-packages explains the --pre-invoke.
apt() {
  DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=600 -o APT::Update::Error-Mode=any \
    -o 'DPkg::Options::=--pre-invoke=sync --file-system /etc /var/cache' \
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@" </dev/null 2>&1
}
# waiting: prints yes where the machine should restart, else no: a package says so, or a newer kernel than its own is installed.
waiting() {
  own=/boot/vmlinuz-$(uname -r)
  newest=$(find /boot -maxdepth 1 -name 'vmlinuz-*' | sort -V | tail -n 1)
  if [ -e /run/reboot-required ] || [ "${newest:-$own}" != "$own" ]; then echo yes; else echo no; fi
}
