"""Apply a cluster file while own hosts are down, which only their owner can switch on.

The phases of `up` that repair machines, members and replicas need every node, and are left out.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from ..core.clusterfile.outage import divide
from ..core.clusterfile.wanted import Wanted
from ..core.consent import Consent
from ..core.errors import ClusterError
from ..core.preview import Preview, Step
from ..core.report import listed
from ..core.spec.node import Node
from ..effects import changes
from . import settings, up
from .alerts import phase as alerts
from .backups import phase as backups
from .backups import secrets
from .data.backups import FIRST_BACKUPS
from .dns import claims as dns_claims
from .dns import keeper as dns_keeper
from .dns import setup as dns_setup
from .facts import pacemaker
from .loop import Loop
from .machines import firewall
from .phase import always
from .proxy import routing
from .puppet import host, programs
from .releases import phase as releases
from .services import phase as services
from .services import views
from .session import Session
from .software import phase as software
from .team import operators

# Seconds in which the other hosts notice a loss, and in which a database gets a new primary without fencing.
_NOTICE_TIMEOUT = 20.0
_FAILOVER_TIMEOUT = 90.0


@dataclass(frozen=True)
class Waiting:
    """The steps of a file that wait for the hosts that are down."""

    hosts: Sequence[Node] = ()
    steps: Sequence[Step] = ()

    @property
    def _names(self) -> str:
        return listed([node.name for node in self.hosts])

    def marked(self) -> list[Step]:
        """The steps, for a plan."""
        remark = f"this has to wait for {self._names}"
        return [replace(step.shown(), details=(*step.details, remark)) for step in self.steps]

    def text(self) -> str:
        lines = [f"these steps have to wait for {self._names}:"]
        lines += [f"  {line}" for line in Preview(tuple(self.steps)).lines()]
        lines.append("Apply the file again when all hosts are back or replaced")
        return "\n".join(lines)

    def require_none(self) -> None:
        if self.steps:
            raise ClusterError(f"the rest of the file is applied, but {self.text()}")


def lost_hosts(session: Session) -> list[Node]:
    """The hosts that neither this computer nor the cluster reaches, if the cluster works without them.

    There are none if it needs a repair that only all phases can make or refuse.
    """
    spec = session.spec
    certified = session.store.state().certified
    if spec.provider != "adhoc" or not certified:
        return []
    nodes = session.members()
    lost = [node for node in nodes if not node.running]
    is_complete = len(nodes) == spec.size and all(node.id in certified for node in nodes)
    if len(lost) in (0, spec.size) or not is_complete or (spec.restore and spec.restore.sources):
        return []

    def are_missed() -> bool:
        status = pacemaker.look(session, nodes).found
        return bool(status and status.quorate and all(node.name not in status.online for node in lost))

    return lost if session.wait_until(are_missed, timeout=_NOTICE_TIMEOUT, longest=2.0) else []


def _await_primaries(session: Session) -> None:
    """A host may have been lost only now.  The phase of services reports a database that stays down."""

    def have_primaries() -> bool:
        running = {view.id for view in views.overview(session) if view.running}
        return running.issuperset(session.spec.database_ids)

    if not changes.active() and not have_primaries():
        with session.report.step("wait for the failover of the databases"):
            session.wait_until(have_primaries, timeout=_FAILOVER_TIMEOUT, longest=2.0)


def prepare(session: Session, wanted: Wanted, consent: Consent, lost: Sequence[Node]) -> tuple[Loop, Waiting]:
    """Like up.prepare(), for the part of a file that the other hosts can apply."""
    for node in lost:
        session.report.warn(
            f"going on without {node.name} ({node.ssh_host}), which is down. It catches up when it is back."
            f" If it is gone for good: fab adhoc.replace {session.spec.name} {node.index} HOST"
        )
    _await_primaries(session)

    down = [node.index for node in lost]
    parts = divide(session.spec, wanted, down, has_master=not host.is_down(session))

    now = parts.now
    loop = Loop(session, consent=consent, locate=wanted.error)
    loop.phases = [
        always(programs.require_current, rehearse=programs.require_current),
        settings.phase(now),
        operators.PHASE,
        firewall.phase(now),
        alerts.PHASE,
        software.additions(now.software),
        releases.PHASE,
        dns_setup.PHASE,
        routing.PHASE,
        services.phase(now.services),
        dns_claims.phase(now),
        dns_keeper.PHASE,
        backups.PHASE,
        FIRST_BACKUPS,
        software.removals(now.software),
        secrets.PHASE,
    ]

    afterwards = replace(session, spec=now.settings or session.spec)
    waiting = up.prepare(afterwards, parts.later).foresee()
    return loop, Waiting(lost, [*parts.unfinished, *waiting])
