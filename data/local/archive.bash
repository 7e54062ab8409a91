# shellcheck shell=bash disable=SC2153  # CACHE is set by `machine`
# Debian's archive for the machines of a cluster: a server on this host (archive.py), and the settings of their apt.
# The server runs until the cluster is purged; after a reboot of the host, the first machine starts it.  Sourced by `machine`.

# Not 3142: an apt-cacher-ng of the host listens there on every address.
archive_port=5471
archive_settings=etc/apt/apt.conf.d/80sirikata-archive

archive_address() { printf '%s.1:%s' "$(network_prefix "$(network_number "$1")")" "$archive_port"; }

# archive_environment: prints the variables that this host's apt would use now.  They may contain passwords.
archive_environment() { env | grep -E '^((http|https|no)_proxy|SSL_CERT_(DIR|FILE))=' | sort || true; }

archive_enabled() { [[ -e $(daemon_dir "$1" archive)/environment ]]; }

# archive_current CLUSTER: whether its server runs, with these programs and variables.
archive_current() {
  daemon_lives "$1" archive && daemon_current "$1" archive &&
    [[ $(<"$(daemon_dir "$1" archive)/environment") == "$(archive_environment)" ]]
}

archive_start() { daemon_start "$1" archive "$(archive_address "$1")" "${CACHE%/*}/archive"; }

# archive_start_if_gone CLUSTER: under the cluster's lock, shared or not.  Machines boot even if it fails; `up` reports that.
archive_start_if_gone() {
  archive_enabled "$1" || return 0
  lock 7 exclusive "$RUN/locks/machine.$1._archive"
  daemon_lives "$1" archive || archive_start "$1" || true
  exec 7>&-
}

# archive_apt_settings CLUSTER: prints apt.conf(5) for its machines.
archive_apt_settings() {
  cat <<CONF
// The host of this machine serves Debian's archive.  It answers when it has the whole file.
Acquire::http::Proxy::deb.debian.org "http://$(archive_address "$1")";
Acquire::http::Timeout "600";
// If the host is offline, fail at once and say so.
Acquire::Retries::Delay "false";
APT::Update::Error-Mode "any";
CONF
  # A mirror that is a snapshot has expired lists.
  image_apt_options | grep '^Acquire::Check-' || true
}

# archive_apt_wrapper: prints the program that machines run as apt and apt-get.  Lists in the image would be outdated, and
# fetching them at boot would slow down every new cluster.
archive_apt_wrapper() {
  cat <<'SCRIPT'
#!/bin/sh
# This machine starts without package lists: fetch them before the first command that needs them.
case " $* " in
  *" install "* | *" reinstall "* | *" upgrade "* | *" dist-upgrade "* | *" full-upgrade "*)
    if [ -w /var/lib/apt/lists ] && ! ls /var/lib/apt/lists/*_Packages* >/dev/null 2>&1; then
      /usr/bin/apt-get -qq update </dev/null >&2
    fi
    ;;
esac
exec "/usr/bin/${0##*/}" "$@"
SCRIPT
}

# archive_configure CLUSTER MACHINE: sets up apt on its mounted disk, once.
archive_configure() {
  local root sources program
  root=$(machine_root "$1" "$2")
  if ! archive_enabled "$1" || [[ -s $root/$archive_settings ]]; then return 0; fi

  # An image that was built here names the host's mirrors, in forms that only the host can use.  The user's lines stay.
  sources=$(<"$(machine_dir "$1" "$2")/image")/etc/apt/sources.list
  if grep -qs '^deb ' "$sources"; then
    awk '
      NR == FNR { built[$0]; next }
      $1 == "deb" && $0 in built { $(NF - 2) = "http://deb.debian.org/debian" ($(NF - 1) ~ /-security$/ ? "-security" : "") }
      { print }' "$sources" <(chroot "$root" cat /etc/apt/sources.list) | machine_write "$root" /etc/apt/sources.list 644
    for program in /usr/local/bin/apt /usr/local/bin/apt-get; do
      [[ -e $root$program ]] || archive_apt_wrapper | machine_write "$root" "$program" 755
    done
  fi
  archive_apt_settings "$1" | machine_write "$root" "/$archive_settings" 644
}

# archive_complete CLUSTER: whether `machine archive` has nothing to do.
archive_complete() {
  local machine
  archive_current "$1" || return 1
  for machine in $(machine_mounted "$1"); do
    [[ -s $RUN/root/$1/$machine/$archive_settings ]] || return 1
  done
}

verb_archive() {
  local cluster=$1 dir machine
  dir=$(daemon_dir "$cluster" archive)
  # The cluster's lock is only shared, so that fencing does not wait.
  lock_for_boot "$cluster" _archive
  if ! archive_current "$cluster"; then
    process_kill "$cluster" _archive
    install -d -m 0700 "$dir"
    daemon_install "$cluster" archive
    (umask 077 && archive_environment >"$dir/environment")
    archive_start "$cluster" || die "the package server of $cluster did not start on $(archive_address "$cluster")"
  fi
  for machine in $(machine_names "$cluster"); do
    lock 9 exclusive "$RUN/locks/machine.$cluster.$machine"
    if mountpoint -q "$(machine_root "$cluster" "$machine")"; then archive_configure "$cluster" "$machine"; fi
  done
}

verb_mirrors() {
  image_mirrors any | awk '
    { sub("/$", "", $3) }
    $4 == "any" { print "debian\t" $3 }
    $4 == "any-security" { print "debian-security\t" $3 }'
}
