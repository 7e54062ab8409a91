"""Create, change or repair a whole cluster: the list of its phases, and the course of `up`."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from typing import Any

from ..core.clusterfile.wanted import Wanted
from ..core.consent import Consent
from ..core.errors import ClusterError, UsageError
from ..core.preview import summary
from ..core.printable import plural
from ..core.report import listed
from ..core.services.steps import Add, Switch
from ..effects import changes
from . import account, applications, focus, rotation, settings
from .alerts import phase as alerts
from .backups import edits as wanted_backups
from .backups import phase as backups
from .backups import restore as backup_restore
from .backups import secrets as backed_up_secrets
from .data import restore as data_restore
from .dns import claims as dns_claims
from .dns import keeper as dns_keeper
from .dns import setup as dns_setup
from .fencing import phase as fencing
from .loop import Loop
from .machines import access as outbound_access
from .machines import exposure, firewall
from .machines import names as host_names
from .machines import phase as machines
from .membership import phase as membership
from .membership import release as debian_release
from .membership import remove as node_removal
from .membership import votes
from .metrics import phase as metrics
from .pacemaker import capabilities
from .phase import Phase
from .proxy import routing
from .puppet import phase as puppet
from .releases import phase as releases
from .replicas.kind import Added
from .services import failures, views
from .services import network as service_addresses
from .services import phase as services
from .session import Session
from .software import phase as software
from .storage import KINDS
from .team import operators
from .upgrades import acme_client, cached_mounts, database_addresses
from .upgrades.postgresql_agent import phase as postgresql_agent

SAVED = Wanted()


def prepare(
    session: Session,
    wanted: Wanted = SAVED,
    consent: Consent | None = None,
    *,
    timeout: float | None = None,
    added: Added = lambda view, passwords: None,
) -> Loop:
    """The loop that makes a cluster as it is wanted.  Each phase may rely on the results of those before it.

    Additions come before the services and removals after them, so that no service lacks what it needs.
    `timeout`: seconds for machines to respond.  `added` receives each new database with its passwords.
    """
    loop = Loop(session, consent=consent or Consent(), locate=wanted.error)
    if focus.is_enough(session, wanted):
        loop.phases = _of_applications(session, wanted, added)
        return loop

    loop.phases = [
        settings.phase(wanted),
        node_removal.before_repairs(wanted),
        account.phase(wanted),
        machines.phase(wanted, timeout),
        operators.PHASE,
        outbound_access.PHASE,
        firewall.phase(wanted),
        software.before_puppet(wanted.software),
        rotation.BEFORE_PUPPET,
        membership.phase(meanwhile=loop.take_before_puppet),
        host_names.PHASE,
        software.with_storage(session.spec, wanted.software),
        puppet.PHASE,
        fencing.PHASE,
        wanted_backups.phase(wanted),
        backups.PHASE,
        alerts.PHASE,
        capabilities.PHASE,
        service_addresses.PHASE,
        data_restore.PHASE,
        debian_release.RESTORE_CONFIGURATION,
        postgresql_agent.PHASE,
        *(phase for kind in KINDS for phase in kind.before_software()),
        database_addresses.PHASE,
        software.additions(wanted.software),
        cached_mounts.phase(wanted),
        *(phase for kind in KINDS for phase in kind.before_services(wanted, added)),
        backup_restore.end(wanted.final),
        votes.PHASE,  # it may restart nodes, which needs current replicas on the new ones
        releases.PHASE,
        dns_setup.PHASE,
        routing.PHASE,
        acme_client.PHASE,
        services.phase(wanted.services),
        services.repairs(wanted.repaired),
        debian_release.RESTORE_STOPS,
        dns_claims.phase(wanted),
        dns_keeper.PHASE,
        *(phase for kind in KINDS for phase in kind.after_services(wanted)),
        software.removals(wanted.software),
        applications.removals(wanted.final),
        node_removal.after_services(wanted),
        metrics.PHASE,
        rotation.PHASE,
        backed_up_secrets.PHASE,
    ]
    return loop


def _of_applications(session: Session, wanted: Wanted, added: Added) -> list[Phase[Any]]:
    """Those phases of prepare() that applications need on nodes which are ready for them."""
    before_services: list[Phase[Any]] = []
    after_services: list[Phase[Any]] = []
    if focus.uses_storage(session.spec, wanted):
        before_services = [
            wanted_backups.phase(wanted),
            backups.PHASE,
            data_restore.PHASE,
            postgresql_agent.PHASE,
            *(phase for kind in KINDS for phase in kind.before_software()),
            database_addresses.PHASE,
            cached_mounts.phase(wanted),
            *(phase for kind in KINDS for phase in kind.before_services(wanted, added)),
        ]
        after_services = [phase for kind in KINDS for phase in kind.after_services(wanted)]
    return [
        settings.phase(wanted),
        account.phase(wanted),
        firewall.phase(wanted),
        *before_services,
        releases.PHASE,
        dns_setup.PHASE,
        routing.PHASE,
        services.phase(wanted.services),
        dns_claims.phase(wanted),
        dns_keeper.PHASE,
        *after_services,
        applications.removals(wanted.final),
        backed_up_secrets.PHASE,
    ]


def bring_up(loop: Loop, foreign: Collection[str] = ()) -> None:
    """Make the cluster as it is wanted, and report the steps.  May be interrupted and repeated.

    Raises UsageError before any change, unless only the nodes can find the problem; ClusterError with the
    differences that remain.  A dry run announces the same steps, and ends here.
    `foreign`: the ids of the services of other files, whose failures are no shortfall of this command.
    """
    if changes.active():
        loop.rehearse()
        changes.begin()
    loop.ask()

    is_new = not loop.session.store.state().certified
    try:
        loop.converge()
    except UsageError:
        raise
    except ClusterError:
        # A closed port may be the cause, which a database or a volume reports only as a timeout.
        with suppress(ClusterError):
            exposure.warn_of_closed_ports(loop.session)
        raise

    loop.warn()
    exposure.warn(loop.session)
    exposure.warn_of_closed_ports(loop.session)
    failed = _failed_services(loop.session)
    deployed = {step.subject for step in loop.steps if isinstance(step, Add | Switch)}
    if broken := [service_id for service_id in failed if service_id in deployed]:
        raise failures.not_running(loop.session, broken)
    for service_id in failed:
        if service_id not in foreign:
            logs = f"fab service.logs {loop.session.spec.name} {service_id}"
            loop.session.fall_short(f"{service_id} has failed, and does not run. To see why: {logs}")
    _report_result(loop, failed, is_new=is_new)


def _failed_services(session: Session) -> list[str]:
    """The ids of those that do not run after a failure.  It may have come after their start."""
    if not session.spec.services:
        return []
    return [view.id for view in views.overview(session) if view.state == "failed"]


def _report_result(loop: Loop, failed: Sequence[str], *, is_new: bool) -> None:
    """Say what `up` has done.  Only the timeline lists the setup of new machines, which never varies."""
    spec = loop.session.spec
    report = loop.session.report
    if failed:
        state = f"{spec.name} runs without {listed(failed)}"
    elif loop.session.shortfalls:
        state = f"{spec.name} is only partly as wanted"
    else:
        state = f"{spec.name} is up"
    if not loop.steps:
        report.note(f"{state}: no changes")
        return
    if is_new:
        report.note(f"{state}, on {plural(spec.size, 'new node')}")
    else:
        report.note(f"{state}, after these steps:")
    for line in summary(loop.edits if is_new else loop.steps):
        report.note(f"  {line}")
