"""One machine gets over a slow start, and over what a power cut leaves of an installation."""

import shlex

import pytest

from fabfile.flows.nodes.updates import upgrade_script

from .lab import Machine, eventually, machine

FORMED = "/var/lib/sirikata-cluster/formed"  # without it, Corosync does not start
SLOW_ONCE = """\
[Service]
TimeoutStartSec=15
ExecStartPre=/bin/sh -c 'if mkdir /run/slow; then sleep infinity; fi'
"""
INSTALL = "/usr/local/lib/sirikata-cluster/install-packages"
# Holds an installation after one action of dpkg, until the machine boots again.
PAUSE = "post-invoke=if [ -e /run/pause-$DPKG_HOOK_ACTION ]; then touch /run/paused; sleep infinity; fi\n"

pytestmark = pytest.mark.parametrize("node", ["trixie", "bookworm"], indirect=True, scope="session")


def test_pacemaker_follows_a_corosync_whose_first_start_has_timed_out(node: Machine) -> None:
    settings = "/run/systemd/system/corosync.service.d"
    node.said(f"mkdir -p {settings} && printf %s {shlex.quote(SLOW_ONCE)} >{settings}/slow.conf")
    node.said(f"corosync-keygen -l && touch {FORMED} && systemctl daemon-reload")

    def runs(unit: str) -> bool:
        return node.sudo(f"systemctl is-active {unit}").exit == 0

    try:
        assert "dependency" in node.sudo("systemctl start pacemaker").err
        eventually(lambda: runs("corosync"), within=20, what="Corosync starts again")
        eventually(lambda: runs("pacemaker"), within=5, what="Pacemaker follows")
    finally:
        node.said(f"rm -r {FORMED} /etc/corosync/authkey {settings} /run/slow && systemctl daemon-reload")
        # Without a quorum, Pacemaker would take long to stop.
        node.said("systemctl stop --no-block pacemaker corosync")
        node.sudo("systemctl kill --signal=KILL pacemaker")


def test_a_package_is_installed_although_a_cut_has_emptied_the_lists_of_apt(node: Machine) -> None:
    assert machine("archive", node.cluster_id).exit == 0
    node.said("apt-get -qq update && truncate --size=0 /var/lib/apt/lists/*_Packages*")
    node.said(f"{INSTALL} hello")
    assert node.said("hello") == "Hello, world!"
    node.said("dpkg --purge hello")


@pytest.mark.parametrize(
    ("action", "next_command"), [("unpack", "install"), ("configure", "install"), ("unpack", "upgrade")]
)
def test_a_cut_during_an_installation_leaves_no_empty_configuration_file(
    node: Machine, action: str, next_command: str
) -> None:
    assert machine("archive", node.cluster_id).exit == 0
    node.said(f"printf %s {shlex.quote(PAUSE)} >/etc/dpkg/dpkg.cfg.d/pause && touch /run/pause-{action}")
    node.said(f"systemd-run {INSTALL} wget")
    try:
        eventually(lambda: node.sudo("test -e /run/paused").exit == 0, within=120, what="dpkg pauses")
        assert machine("reboot", node.cluster_id, node.name).exit == 0
        booted = "systemctl is-active multi-user.target"
        eventually(lambda: node.sudo(booted).exit == 0, within=60, what="the machine is up")
        node.said(f"{INSTALL} wget" if next_command == "install" else upgrade_script())
        assert "\npassive_ftp = on\n" in node.said("cat /etc/wgetrc")
    finally:
        node.said("rm -f /etc/dpkg/dpkg.cfg.d/pause && dpkg --purge wget")
