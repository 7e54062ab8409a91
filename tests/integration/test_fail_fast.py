"""When a node reboots by itself: what systemd makes of the drop-in of Pacemaker's unit."""

import pytest

from tests.paths import MODULE

from .lab import Machine

UNIT = "/run/systemd/system/fail-fast-test.service"
PRINTS = """[Service]
Type=oneshot
ExecStart=/bin/sh -c 'echo $PCMK_fail_fast >>/run/fail-fast-test'
"""


@pytest.mark.parametrize("node", ["trixie"], indirect=True, scope="session")
def test_a_node_does_not_reboot_again_and_again(node: Machine) -> None:
    drop_in = (MODULE / "fail-fast.conf").read_bytes()
    assert node.sudo(f"mkdir {UNIT}.d; cat >{UNIT}.d/fail-fast.conf", stdin=drop_in).exit == 0
    assert node.sudo(f"cat >{UNIT}; systemctl daemon-reload", stdin=PRINTS.encode()).exit == 0
    later = "touch -d '2 minutes ago' /var/lib/sirikata-cluster/started"
    start = "systemctl start fail-fast-test"
    said = node.said(f"{start}; {start}; {later}; {start}; cat /run/fail-fast-test")
    node.said(f"rm -r {UNIT} {UNIT}.d /var/lib/sirikata-cluster/started; systemctl daemon-reload")
    assert said.split() == ["yes", "no", "yes"]
