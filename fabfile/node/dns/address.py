"""dns.address: tells the cluster the address of this EC2 instance, which changes whenever it was stopped."""

from ..commands import run
from ..ec2.metadata import Metadata
from ..shared.dns_cib import ADDRESS


def main(_arguments: list[str]) -> int:
    metadata = Metadata()
    address = metadata.get("public-ipv4") or metadata.get("local-ipv4")
    # Pacemaker may not run yet, and the timer tries again.
    run("attrd_updater", f"--name={ADDRESS}", f"--update={address}", timeout=5)
    return 0
