"""Change to another Debian release by new machines, since their Pacemaker versions are incompatible."""

import xml.etree.ElementTree as ET
from dataclasses import replace

from ...core.errors import ClusterError, Preflight, Problem, UsageError, named, shown
from ...core.pacemaker import edit
from ...core.pacemaker.foreign import carried
from ...core.preview import Step
from ...core.spec.cluster import RELEASES, SUITES, ClusterSpec
from ...core.spec.node import Node
from ...effects import changes
from ...effects.providers import is_local, provider_for
from ..facts import pacemaker
from ..machines import data_restore, terminate
from ..pacemaker import configuration, quorum, settling
from ..phase import Operation, Phase, needs_no_puppet
from ..session import Session

# Pacemaker's configuration, until the new machines have it: the same command, or `up`, continues.
KEPT = "configuration.xml"
_RELEASE = "sed -n 's/^VERSION_CODENAME=//p' /etc/os-release"


def clear(session: Session, release: str) -> None:
    """Terminate all machines of another release; `up` then launches new ones, and restores their services.

    Raises UsageError if the cluster cannot have that release, Preflight with everything that new machines
    would lack.
    """
    if problems := _problems(session, release):
        raise UsageError(problems)
    spec = session.spec
    wanted = replace(session.spec, suite=release)

    def differs(node: Node) -> bool:
        """Whether a machine has another release, or does not report it."""
        try:
            return session.remote.run(node, _RELEASE).out.strip() != release
        except ClusterError:
            return True

    running = [node for node in session.machines() if node.running]
    outdated = session.remote.fan_out(running, "check the Debian release", differs)
    if not any(outdated.values()):
        session.save_spec(wanted)
        return
    data_restore.require_present(session)
    action = f"replace the machine by one with Debian {RELEASES[release]}, {release}"
    changes.begin(*(Step(name, action) for name, old in outdated.items() if old))

    # Prepare everything that new machines need, while the services run.
    provider = provider_for(wanted, session.store, session.remote.access.options)
    if lacking := provider.preflight():
        raise Preflight(lacking)
    if is_local(provider):
        provider.build_image(session.report)
    if session.store.secret(KEPT) is None:
        quorum.require(session)
        cib = pacemaker.cib(session, session.running())
        session.store.save_secret(KEPT, carried(cib).encode())
    session.report.note(
        f"the services of {spec.name} stop now, until its new machines run: Pacemaker versions of different"
        " Debian releases are incompatible"
    )
    terminate.terminate(session)
    session.save_spec(wanted)


def _problems(session: Session, release: str) -> list[Problem]:
    spec = session.spec
    texts = []
    if release not in SUITES:
        texts.append(f"{named('release')} must be one of {', '.join(SUITES)}, got {shown(release)}")
    elif int(RELEASES[release]) < int(RELEASES[spec.suite]):
        texts.append(
            f"{spec.name!r} has Debian {spec.suite}, and its configuration cannot be downgraded to {release}"
        )
    if spec.provider == "adhoc":
        texts.append(
            f"{spec.name!r} consists of your own hosts, which this tool cannot replace. Stop Pacemaker and"
            " Corosync on all of them, since a cluster of this tool has one Debian release; upgrade Debian on"
            f" all hosts; then: fab up {spec.name}"
        )
    if spec.provider == "ec2" and spec.ec2.ami:
        texts.append(f"{spec.name!r} boots from the image {spec.ec2.ami}, which determines the release")
    if spec.databases:
        texts.append(
            f"{spec.name!r} has the database {spec.databases[0].id}, whose files no other release can read."
            f" Save its data (pg_dumpall), and remove it first: fab postgresql.remove {spec.name}"
            f" {spec.databases[0].id}"
        )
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
        session.report.warn(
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


PHASE = Phase(gather=gather, plan=plan, precedes_puppet=needs_no_puppet)
