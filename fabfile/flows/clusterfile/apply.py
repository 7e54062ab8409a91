"""Make a cluster match its file.  Additions come first and removals last, so nothing lacks what it needs."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from ...core.clusterfile import plan
from ...core.clusterfile.edits import Edits, edits, unset
from ...core.clusterfile.read import ClusterFile
from ...core.corosync.device import OFF, device_problems
from ...core.errors import Problem, UsageError, named
from ...core.postgresql import options as database_options
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.releases import history
from ...core.report import Report, listed
from ...core.spec.capabilities import by_name
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import Database
from ...core.spec.node import node_name
from ...core.spec.service import database_of
from ...effects import changes
from ...effects.providers import provider_for, room_problems
from .. import cluster, ec2, options, up
from ..facts import postgresql
from ..machines import boot
from ..membership import device, remove
from ..pacemaker import capabilities
from ..postgresql import add, backups, restart, views
from ..postgresql import remove as remove_database
from ..releases import secrets
from ..services import addresses
from ..services import apply as services
from ..services.checks import check
from ..session import Session, unsaved
from ..software import change, needs
from . import compare
from .compare import Comparison


@dataclass(frozen=True, kw_only=True)
class Consent:
    """What the user allows.

    yes          whether nodes and services may be removed
    confirm      otherwise it is asked, with the steps that delete something
    delete_data  whether databases may be removed
    force        whether the nodes may exceed the resources of this host
    """

    yes: bool = False
    confirm: Callable[[Sequence[Step]], bool] = lambda steps: False
    delete_data: bool = False
    force: bool = False


# Receives a new database, and its passwords by role.
Added = Callable[[DatabaseView, Mapping[str, str]], None]


def bare(file: ClusterFile) -> ClusterSpec:
    """The cluster that is created for a file: its options and hosts.  The rest is checked on its nodes."""
    empty = ClusterSpec(name=file.spec.name, uid=file.spec.uid, size=file.spec.size)
    later = ("types", "services", "databases", "software", "operators", "alerts", "heartbeat")
    return replace(file.spec, **{name: getattr(empty, name) for name in later})


def require_new(file: ClusterFile, report: Report) -> None:
    """In a dry run, raise UsageError with the problems of a file for a cluster that does not exist yet."""
    problems: list[Problem] = []
    # First, since the comparison saves keys, and keys without a specification look like a damaged folder.
    try:
        cluster.check_new(bare(file))
    except UsageError as error:
        problems += error.problems
    try:
        compare.compare(unsaved(bare(file), report), file)
    except UsageError as error:
        problems += error.problems
    if problems:
        raise file.error(problems)


def apply(session: Session, file: ClusterFile, consent: Consent, added: Added) -> up.Outcome:
    """Apply a file.  May be interrupted and repeated.

    Raises UsageError before any change, unless only the nodes can find the problem.
    """
    session = _redefine_if_unused(session, file)
    found = _checked(session, file, consent)
    if changes.active():
        _rehearse(session, found)
        changes.begin()
    _require_consent(session, found, consent)

    outcome = up.Outcome(session, [])
    if found.setting_steps or found.edits.grown != session.spec:
        _apply_settings(outcome, found)
    _recover_archives(outcome, found)
    if found.later_steps or set(found.delivery.services) != set(session.spec.services):
        # The services come later: the file may be what repairs them.
        up.converge(up.phases(outcome.session.spec, with_services=False), outcome)
        try:
            _apply_contents(outcome, file, found, added)
        except UsageError as error:
            raise file.error(error.problems) from error
    return up.finish(outcome)


def preview(session: Session, file: ClusterFile) -> Sequence[str]:
    """Announce the steps of apply(), in a dry run.  Returns what other tools have made."""
    session = _redefine_if_unused(session, file)
    found = _checked(session, file, Consent(force=True))
    _rehearse(session, found)
    return found.unmanaged


def _redefine_if_unused(session: Session, file: ClusterFile) -> Session:
    """A cluster that never had a machine can get any options, such as those that its provider accepts."""
    state = session.store.state()
    if state.used or state.taken or state.config_version or session.store.secret("bootstrap_key"):
        return session
    known = session.spec
    spec = provider_for(replace(bare(file), uid=known.uid), session.store).pinned()
    return session if spec == known or known.services or known.software else session.save_spec(spec)


def _checked(session: Session, file: ClusterFile, consent: Consent) -> Comparison:
    """The differences.  Raises UsageError with those that cannot be applied."""
    batched = up.batched(session, up.phases(session.spec))
    batched = replace(batched, batch=[*batched.batch, compare.database_questions])
    found = compare.compare(batched, file)
    wanted = found.edits.grown
    problems = []
    try:
        options.check(session, replace(wanted, size=session.spec.size), force=True, shrink=False)
    except UsageError as error:
        problems += error.problems
    if wanted.size > session.spec.size and not consent.force:
        problems += room_problems(wanted)
    if place := found.edits.options.get("quorum_device"):
        refusals = device_problems(found.edits.final, place, [] if session.unused else session.members())
        problems += [Problem("", "quorum_device", text) for text in refusals]
    if problems:
        raise file.error(problems)
    if not consent.force:
        boot.require_room(wanted, session)
    return found


def _rehearse(session: Session, found: Comparison) -> None:
    """Announce the edits, and between them the repairs that the cluster needs anyway."""
    changes.announce(*found.setting_steps)
    # With this computer's paths of keys, but without the edits, whose steps would be listed twice.
    hosts = found.edits.grown.adhoc.hosts[: len(session.spec.adhoc.hosts)]
    spec = replace(session.spec, adhoc=replace(session.spec.adhoc, hosts=hosts))
    spec = replace(spec, ec2=replace(spec.ec2, pem=found.edits.grown.ec2.pem))
    outcome = up.Outcome(session.save_spec(spec), [])
    with suppress(changes.Ended):
        up.converge(up.phases(spec, with_services=not found.service_steps), outcome)
    changes.announce(*found.later_steps)


def _require_consent(session: Session, found: Comparison, consent: Consent) -> None:
    problems = []
    dropped = plan.dropped_databases(session.spec, found.edits)
    if dropped and not consent.delete_data:
        text = (
            f"the file lacks the database {listed(dropped)}, whose data would be deleted. Save them first"
            f" (pg_dumpall), then add {named('delete_data')}"
        )
        problems.append(Problem("", "delete_data", text))

    removed = [service.id for service in found.services.removed]
    removed += [node_name(index) for index in found.edits.leaving]
    steps = [step for step in found.later_steps if step.effect == "delete"]
    if removed and not consent.yes and (problems or not consent.confirm(steps)):
        text = f"the file lacks {listed(removed)}, which would be removed. To confirm: add {named('yes')}"
        problems.append(Problem("", "yes", text))
    if problems:
        raise UsageError(problems)


def _apply_settings(outcome: up.Outcome, found: Comparison) -> None:
    """Save the options, the new nodes and the rest of `grown`; the phases then apply them."""
    session = outcome.session
    edited = found.edits
    if ttl := edited.options.get("ec2.ttl"):
        session = ec2.with_ttl(session, ttl)
    if "quorum_device" in edited.options and session.spec.quorum_device:
        device.change(session, OFF)
        session = session.reload()
    _withdraw_capabilities(session, edited)

    secrets.save(session, found.secrets)
    outcome.session = session.save_spec(edited.grown)
    if found.setting_steps:
        outcome.changes.append("applied the new settings")


def _withdraw_capabilities(session: Session, edited: Edits) -> None:
    """Services leave a node before Puppet removes the software of its former type."""
    before = by_name(session.spec)
    after = by_name(edited.grown)
    remaining = {name: words & after[name] for name, words in before.items() if words - after[name]}
    if remaining and session.store.state().certified and any(node.running for node in session.members()):
        capabilities.reconcile_capabilities(session, remaining)


def _recover_archives(outcome: up.Outcome, found: Comparison) -> None:
    """Give current releases the archives that were just packed, if theirs were lost with a Puppet master."""
    session = outcome.session
    releases = []
    for release in session.spec.releases:
        service = release.service
        is_unchanged = any(
            (other.id, other.release) == (service.id, service.release) for other in found.delivery.services
        )
        is_lost = not all(session.store.archive(sha256) for sha256, _ in release.content.archives)
        if is_unchanged and is_lost and release in history.stored(session.spec):
            release = replace(release, content=found.delivery.contents[service.id])
        releases.append(release)
    if tuple(releases) != session.spec.releases:
        outcome.session = session.save_spec(replace(session.spec, releases=tuple(releases)))


def _apply_contents(outcome: up.Outcome, file: ClusterFile, found: Comparison, added: Added) -> None:
    """Change the software, the databases, the services and the size of a running cluster."""
    session = outcome.session
    existing = session.spec
    if found.software_steps:
        session = _add_software(session, file)
        outcome.changes.append("changed the software of the nodes")

    lost = compare.lost_databases(session)
    # Compared again, since new local machines may be in another network, with other addresses.
    for database in edits(session.spec, file).databases:
        known = next((other for other in session.spec.databases if other.id == database.id), None)
        if compare.database_steps(session, database):
            session = _apply_database(session, known, database, lost, added)
            outcome.changes.append(f"{'changed' if known else 'added'} the database {database.id}")

    session = _apply_services(session, file, found, outcome.changes)

    for database_id in plan.dropped_databases(existing, found.edits):
        remove_database.remove(session, database_id, delete_data=True)
        session = session.reload()
        outcome.changes.append(f"removed the database {database_id}")
    session = _remove_software(session, file)
    for index in found.edits.leaving:
        session = remove.remove(session, index)
        outcome.changes.append(f"removed {node_name(index)}")
    outcome.session = session.reload()


def _add_software(session: Session, file: ClusterFile) -> Session:
    """Apply the file's software; packages and users that it lacks stay, since services may still use them."""
    known = session.spec.software
    software = compare.read_software(session, file.spec.software)
    new = [need for need in software.needs if need not in known.needs]
    staying = [need for need in known.needs if need in software.needs or need.kind != "class"]
    software = replace(software, needs=(*staying, *new))
    if software == known:
        return session

    needs.require_installable(session, [need for need in new if need.kind == "package"])
    may_not_compile = software.files or software.code or any(need.kind == "class" for need in new)
    return change.apply(session, software, (), trial=bool(may_not_compile))


def _remove_software(session: Session, file: ClusterFile) -> Session:
    known = session.spec.software
    wanted = file.spec.software.needs
    gone = [need for need in known.needs if need not in wanted]
    if not gone:
        return session
    remaining = {(need.kind, need.name) for need in wanted}
    needs.require_unused(session, [need for need in gone if (need.kind, need.name) not in remaining])
    software = replace(known, needs=tuple(need for need in known.needs if need in wanted))
    return change.apply(session, software, (), trial=False)


def _apply_database(
    session: Session, known: Database | None, wanted: Database, lost: Sequence[str], added: Added
) -> Session:
    if wanted.id in lost:
        session = _forget_releases(session, wanted.id)
    if known is None or wanted.id in lost or database_options.differences(known, wanted):
        # With a place for backups, a new database would be restored from there.
        entry = replace(wanted, backup="")
        view, passwords = add.add(session, entry, unset=unset(known, wanted) if known else ())
        session = session.reload()
        if passwords:
            added(view, passwords)
    session.clear_cache()
    saved = views.find(session, wanted.id)
    if postgresql.view(session, saved).restart:
        restart.restart(session, wanted.id)
    if wanted.backup != (known.backup if known else ""):
        backups.backup(session.clear_cache(), wanted.id, wanted.backup)
    return session.reload()


def _forget_releases(session: Session, database_id: str) -> Session:
    """Let the services of a database that is created again be deployed again, with their migrations."""
    forgotten = []
    for service in session.spec.services:
        forgotten.append(replace(service, release="") if database_of(service) == database_id else service)
    return session.save_spec(replace(session.spec, services=tuple(forgotten)))


def _apply_services(session: Session, file: ClusterFile, found: Comparison, changed: list[str]) -> Session:
    wanted = file.spec.services
    # The specification learns of services that only Pacemaker has, so that they are removed.
    strays = [service for service in found.services.removed if session.spec.service(service.id) is None]
    if strays:
        session = session.save_spec(replace(session.spec, services=(*session.spec.services, *strays)))
    check(session, *wanted, keep_others=False)
    # Again, since the databases have their addresses and passwords only now.
    prepared = compare.prepare(session, addresses.chosen(session, wanted))
    differences = services.apply_prepared(session, prepared)

    changed += [f"started the service {service.id}" for service in differences.added]
    changed += [f"changed the service {service.after.id}" for service in differences.changed]
    changed += [f"removed the service {service.id}" for service in differences.removed]
    return session.reload()
