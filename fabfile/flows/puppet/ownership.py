"""Which computer's specification a Puppet master serves, for clusters on EC2, which several can share.

Another computer lacks the latest packages and releases, so it would uninstall and prune them.
"""

from ...core.errors import ClusterError
from ...core.puppet.master import FOUND
from ...core.releases import manifest
from ...core.templates import script
from ...effects import keys
from ..session import Session
from .host import MasterHost

_WRITER = "writer"


def require(session: Session, master: MasterHost) -> None:
    """Raise ClusterError if another computer has changed software, releases or secrets since this one."""
    spec = session.spec
    if spec.provider != "ec2":
        return
    mode = "claim" if spec.software or manifest.is_needed(spec) else "check"
    if _run(session, master, mode):
        raise ClusterError(
            f"another computer has the latest software, releases and secrets of {spec.name!r}. To take them"
            f" over: fab cluster.adopt {spec.name}"
        )


def take(session: Session, master: MasterHost) -> None:
    """After this computer has fetched the latest state, let it change the master, and no other."""
    _run(session, master, "take")


def _run(session: Session, master: MasterHost, mode: str) -> str:
    if session.store.text(_WRITER) is None:
        session.store.save_text(_WRITER, keys.mark())
    values = {
        "cluster": session.spec.name,
        "id": session.spec.id,
        "writer": session.store.text(_WRITER) or "",
    }
    return master.sudo(script(*FOUND, "puppet/master-claim.sh", mode=mode, **values)).out.strip()
