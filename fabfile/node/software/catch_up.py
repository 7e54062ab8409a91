"""Runs Puppet before a node joins its cluster, if the software of the cluster changed while it was off.

Otherwise the node would take over services, or the database, without the packages that they need.  If the
master does not respond, the node joins as it is: the cluster may need its vote.
"""

import subprocess
import sys

from .. import files, master

APPLIED = "/etc/sirikata-cluster/software"
TIMEOUT = 20  # seconds


def main(_arguments: list[str]) -> int:
    settings = master.agent_settings()
    if settings is None:
        return 0
    try:
        wanted = master.fetch(settings, ("software",), TIMEOUT).get("software", b"")
    except OSError as error:
        print(
            f"the Puppet master {settings['server']} does not say what is current: {error}", file=sys.stderr
        )
        return 0
    if wanted.strip() == files.read_bytes(APPLIED).strip():
        return 0

    # Corosync waits for this program, so Puppet must not wait for Corosync.
    options = ["--onetime", "--no-daemonize", "--no-splay", "--skip_tags=sirikata_cluster::services"]
    return subprocess.call(["puppet", "agent", *options])
