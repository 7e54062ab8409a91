# shellcheck shell=sh
# apt ARGUMENT...: apt-get(8) without a question; configuration files that were changed stay as they are.
# install-packages explains the --pre-invoke.
apt() {
  DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=600 -o APT::Update::Error-Mode=any \
    -o 'DPkg::Options::=--pre-invoke=sync --file-system /etc /var/cache' \
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@" </dev/null 2>&1
}
