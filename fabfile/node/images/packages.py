"""The packages for images, which a node gets only when it needs them.

images.packages   installs all of them
"""

from ..commands import run
from ..releases.archives import Rejected
from ..shared.contract import INSTALL_OWN_PACKAGES

RUNNING = (
    "podman",
    "crun",
    "netavark",
    "catatonit",
    "slirp4netns",
    "dnsmasq-base",
    "nftables",
    "iproute2",
    "umoci",
    "skopeo",
    "ca-certificates",
)
BUILDING = (*RUNNING, "buildah")


def install(names: tuple[str, ...]) -> None:
    """Raises Rejected."""
    states = run("dpkg-query", "--show", "--showformat=${db:Status-Status} ", *names)
    if states.ok and set(states.out.split()) == {"installed"}:
        return
    result = run(*INSTALL_OWN_PACKAGES, *names)
    if not result.ok:
        raise Rejected(result.err.strip())


def main(_arguments: list[str]) -> int:
    install(BUILDING)
    return 0
