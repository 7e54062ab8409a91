"""The fencer of Debian 12 can miss the end of an agent, and then blocks its device."""

import pytest

from .lab import Cluster, eventually

AGENT = "/usr/sbin/fence_sirikata_local"
# A failing agent whose `monitor` ends just while the fencer waits for its meta-data.
BROKEN = b"""#!/bin/sh
if grep -q action=monitor; then
  rm -f /run/metadata
  until [ -e /run/metadata ]; do sleep 0.1; done
elif [ "$(cat /proc/$PPID/comm)" = pacemaker-fence ]; then
  touch /run/metadata
  sleep 1
fi
exit 1
"""
# The fencer has a child that ended, and that it has not collected.
STUCK = "ps -o stat=,etimes= --ppid $(pgrep -ox pacemaker-fence) | awk '/^Z/ && $2 > 20' | grep -q ."


@pytest.mark.parametrize("waker", ["the nodes", "up"])
def test_a_fencer_that_missed_the_end_of_an_agent_is_woken(bookworm: Cluster, waker: str) -> None:
    nodes = [bookworm.machine(index) for index in range(3)]
    for node in nodes:
        # A regular run of Puppet would start the monitor, which wakes the fencer too early.
        node.said("systemctl stop puppet && systemctl stop pacemaker sirikata-events")
        assert node.sudo("cat >/root/agent && chmod 755 /root/agent", stdin=BROKEN).exit == 0
        node.said(f"mount --bind /root/agent {AGENT}")
    for node in nodes:
        node.said("systemctl start pacemaker")

    def is_stuck() -> bool:
        return any(node.sudo(STUCK).exit == 0 for node in nodes)

    eventually(is_stuck, within=120, what="a fencer is stuck")
    for node in nodes:
        node.said(f"umount --lazy {AGENT}")
    problem = "no fence device works now"
    eventually(lambda: problem in bookworm.fab("cluster.status").out, within=120, what="its start times out")

    if waker == "up":
        bookworm.ok("up")
        assert not is_stuck()
        assert "fencing on" in bookworm.ok("cluster.status").out
    for node in nodes:
        node.said("systemctl start sirikata-events puppet")
    eventually(lambda: not is_stuck(), within=30, what="the fencer has collected the agent")
    # Pacemaker tries the device again when its failures have expired.
    eventually(lambda: "fencing on" in bookworm.fab("cluster.status").out, within=150, what="it works")
