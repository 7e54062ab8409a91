"""Change to another Debian release by new machines, since their Pacemaker versions are incompatible."""

import xml.etree.ElementTree as ET
from collections.abc import Collection
from dataclasses import replace

from ...core.errors import ClusterError, Preflight, Problem, UsageError, named, shown
from ...core.pacemaker import edit
from ...core.pacemaker.foreign import carried
from ...core.preview import Step
from ...core.services import change
from ...core.spec.cluster import RELEASES, SUITES, ClusterSpec
from ...core.spec.node import Node
from ...effects import changes
from ...effects.providers import is_local, provider_for
from .. import storage
from ..data import restore as data_restore
from ..facts import pacemaker
from ..machines import terminate
from ..pacemaker import configuration, quorum, settling
from ..phase import Operation, Phase, needs_no_puppet
from ..session import Session
from ..storage import KINDS

# Pacemaker's configuration, until the new machines have it: the same command, or `up`, continues.
KEPT = "configuration.xml"
_RELEASE = "sed -n 's/^VERSION_CODENAME=//p' /etc/os-release"


def clear(session: Session, release: str, *, release_hosts: bool = False) -> None:
    """Terminate all machines of another release; `up` then launches new ones, and restores their services.

    Raises UsageError if the cluster cannot have that release, Preflight with everything that new machines
    would lack.  `release_hosts`: let the user's own hosts leave the cluster, to be upgraded by the user.
    """
    if problems := _problems(session, release, release_hosts=release_hosts):
        raise UsageError(problems)
    spec = session.spec
    wanted = _for_release(spec, release)

    def differs(node: Node) -> bool:
        """Whether a machine has another release, or does not report it."""
        try:
            return session.remote.run(node, _RELEASE).out.strip() != release
        except ClusterError:
            return True

    running = [node for node in session.machines() if node.running]
    outdated = session.remote.fan_out(running, "check the Debian release", differs)
    # The user may have upgraded the hosts already, which leaves the former PostgreSQL running.
    if release_hosts and wanted != spec:
        outdated = dict.fromkeys(outdated, True)
    if not any(outdated.values()):
        session.save_spec(wanted)
        return
    data_restore.require_present(session)
    action = f"replace the machine by one with Debian {RELEASES[release]}, {release}"
    if spec.provider == "adhoc":
        action = f"release the host, so that you can give it Debian {RELEASES[release]}"
    exporting = [kind for kind in KINDS if kind.export_steps(session)]
    saving = [kind for kind in KINDS if kind not in exporting]
    steps = [step for kind in exporting for step in kind.export_steps(session)]
    steps += storage.saving_steps(session, saving)
    changes.begin(*steps, *(Step(name, action) for name, old in outdated.items() if old))

    # Prepare everything that new machines need, while the services run.
    provider = provider_for(wanted, session.store, session.remote.access.options)
    if lacking := provider.preflight():
        raise Preflight(lacking)
    if is_local(provider):
        provider.build_image(session.report)
    if session.store.secret(KEPT) is None:
        quorum.require(session)
        cib = pacemaker.cib(session, session.running())
        stopped = change.halted(cib).intersection(service.id for service in spec.services)
        session.save_spec(replace(session.spec, kept_stopped=tuple(sorted(stopped))))
        session.store.save_secret(KEPT, carried(_without_state(spec, cib) if exporting else cib).encode())
    session.report.note(
        f"the services of {spec.name} stop now, until its new machines run: Pacemaker versions of different"
        " Debian releases are incompatible"
    )
    try:
        for kind in exporting:
            kind.export(session)
    except ClusterError as error:
        raise ClusterError(
            f"{error}\nNo machine was deleted. To start everything again: fab up {spec.name}"
        ) from error
    terminate.terminate(session, saving)
    session.save_spec(_for_release(session.spec, release))


def _for_release(spec: ClusterSpec, release: str) -> ClusterSpec:
    wanted = spec if spec.provider == "adhoc" else replace(spec, suite=release)
    for kind in KINDS:
        wanted = kind.for_release(wanted, release)
    return wanted


def _without_state(spec: ClusterSpec, cib: str) -> str:
    """A configuration without our databases and services, which `up` adds once their data are there."""
    root = edit.parse(cib)
    change.drop(
        root,
        [*(entry.subject for entry in storage.entries(spec)), *(service.id for service in spec.services)],
    )
    return ET.tostring(root, encoding="unicode")


def _problems(session: Session, release: str, *, release_hosts: bool) -> list[Problem]:
    spec = session.spec
    texts = []
    # Data that wait in an export can still return to their former release: their kind decides that.
    needs_export = any(kind.export_steps(session) for kind in KINDS)
    if release not in SUITES:
        texts.append(f"{named('release')} must be one of {', '.join(SUITES)}, got {shown(release)}")
    elif int(RELEASES[release]) < int(RELEASES[spec.suite]) and not needs_export:
        texts.append(
            f"{spec.name!r} has Debian {spec.suite}, and its configuration cannot be downgraded to {release}"
        )
    if release_hosts and spec.provider != "adhoc":
        texts.append(f"{named('release_hosts')} applies only to your own hosts: leave it out")
    if spec.provider == "adhoc" and needs_export and not release_hosts:
        texts.append(
            f"{spec.name!r} consists of your own hosts, which this tool cannot replace. To save all data on"
            " this computer and stop the cluster until you have upgraded them, add"
            f" {named('release_hosts')}"
        )
    elif spec.provider == "adhoc" and not release_hosts:
        texts.append(
            f"{spec.name!r} consists of your own hosts, which this tool cannot replace. Stop Pacemaker and"
            " Corosync on all of them, since a cluster of this tool has one Debian release; upgrade Debian on"
            f" all hosts; then: fab up {spec.name}"
        )
    if spec.provider == "ec2" and spec.ec2.ami:
        texts.append(f"{spec.name!r} boots from the image {spec.ec2.ami}, which determines the release")
    if release in SUITES:
        texts += [text for kind in KINDS for text in kind.release_problems(session, release)]
    return [Problem("", "release", text) for text in texts]


def restore(session: Session) -> list[str]:
    """Restore the earlier configuration of Pacemaker, or warn and keep the file.  Returns the changes."""
    text = session.store.secret(KEPT)
    if text is None:
        return []
    try:
        with session.report.step("restore Pacemaker's configuration"):
            seconds = settling.seconds_for(session.spec.services)
            configuration.change(session, lambda cib: edit.put(cib, ET.fromstring(text)), seconds=seconds)
    except ClusterError as error:
        session.fall_short(
            f"other tools' settings in Pacemaker were not restored: {error}. They are in"
            f" {session.store.secret_path(KEPT)}; delete that file to continue without them"
        )
        return []
    session.store.forget_secret(KEPT)
    return ["restored Pacemaker's configuration"]


def gather(session: Session) -> bool:
    """Whether the configuration of the earlier machines still waits on this host."""
    return session.store.secret(KEPT) is not None


def plan(spec: ClusterSpec, waiting: bool) -> list[Operation]:
    return [Operation([Step(spec.name, "restore Pacemaker's configuration")], restore)] if waiting else []


RESTORE_CONFIGURATION = Phase(gather=gather, plan=plan, precedes_puppet=needs_no_puppet)


def _gather_configured(session: Session) -> Collection[str]:
    return pacemaker.services(session, session.running()) if session.spec.kept_stopped else ()


def _plan_stops(spec: ClusterSpec, configured: Collection[str]) -> list[Operation]:
    """Once Pacemaker has a stopped service, its configuration keeps the stop, and a file can end it."""
    waiting = tuple(name for name in spec.kept_stopped if spec.service(name) and name not in configured)
    steps = [Step(name, "record its stop") for name in spec.kept_stopped if name not in waiting]
    return [Operation(steps, lambda session: session.save_spec(replace(session.spec, kept_stopped=waiting)))]


RESTORE_STOPS = Phase(gather=_gather_configured, plan=_plan_stops)
