"""Enable fencing: configure the devices, test them on every node, and only then rely on them."""

import xml.etree.ElementTree as ET
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from ...core.errors import ClusterError, UsageError
from ...core.fencing import configuration as core
from ...core.fencing.device import Answer, Fencing, check_input, known_script, parse_answers, questions
from ...core.fencing.metadata import completed, metadata_problems, metadata_script, parse_printed
from ...core.files.transfer import Placed
from ...core.pacemaker import edit
from ...core.pacemaker.formation import UNFENCED, forget_script
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node, members
from ...core.templates import script
from ...effects import keys
from ..facts import pacemaker
from ..nodes.transfer import place
from ..pacemaker import configuration, member, quorum
from ..session import Session

_KEY = "fencing_key"
# Seconds that a node may take in addition to the timeouts of the devices that it queries.
_SLACK = 30
# Seconds, in addition to the device's timeout, until the members know the result of an attempt.
_ENDING = 30


def reconcile_fencing(session: Session, nodes: Sequence[Node] = ()) -> list[str]:
    """Enable fencing if it is wanted and possible.  Returns the changes.

    `nodes`: the members, if other running nodes have not joined yet.  The devices are tested on every node
    before the cluster relies on them.  If fencing cannot be enabled, that is a warning: the cluster works
    without it, but its failovers are slower.
    """
    nodes = nodes or session.running()
    configured = core.configured(pacemaker.cib(session, nodes))
    if not session.spec.fencing:
        return switch_off(session, nodes, configured)
    if configured.others:
        session.report.warn(_foreign_problem(session, configured))
        return []
    return _enable(session, nodes, configured, provided(session, nodes))


def enable(session: Session, configured: core.Configured) -> None:
    """Test the provider's devices on the running nodes, and let the cluster rely on them; else warn."""
    nodes = session.running()
    _enable(session, nodes, configured, provided(session, nodes))


def disable(session: Session, configured: core.Configured) -> None:
    """Let the cluster run without fencing."""
    switch_off(session, session.running(), configured)


def retire(session: Session, members: Sequence[Node], joining: Sequence[Node]) -> None:
    """Before nodes join the running members, remove outdated devices, and wait until fencing has finished.

    A replaced host has another device: the old host's device would confirm that the wrong machine is off.
    """
    names = [node.name for node in joining]
    configured = core.configured(pacemaker.cib(session, members))
    fencing = provided(session, members)
    if ids := core.outdated(configured, core.wanted(fencing, session.spec.node_names), names):

        def remove(cib: ET.Element) -> None:
            edit.erase(edit.section(cib, "constraints"), lambda element: element.get("rsc") in ids)
            edit.erase(edit.section(cib, "resources"), lambda element: element.get("id") in ids)

        configuration.change(session, remove, seconds=0)
    # As long as an agent may take, even that of a removed device.
    seconds = max((device.timeout for device in fencing.devices), default=0) + _ENDING
    settled = script("fencing/settled.sh", nodes=names, patience=seconds)
    member.run(session, members, settled, seconds=seconds)


def switch_on(session: Session, nodes: Sequence[Node], configured: core.Configured) -> None:
    """Like enable(), but raises ClusterError with the reasons if that is impossible."""
    _enable(session, nodes, configured, require_devices(session, nodes))
    if not core.configured(pacemaker.cib(session, nodes)).enabled:
        raise ClusterError(f"fencing could not be enabled for {session.spec.name!r}: see the warnings above")


def require_devices(session: Session, nodes: Sequence[Node]) -> Fencing:
    """Like provided(), but raises ClusterError with the problems of the devices."""
    fencing = provided(session, nodes)
    if fencing.problems:
        raise ClusterError("\n".join(fencing.problems))
    return fencing


def require_own_fencing(session: Session) -> tuple[list[Node], core.Configured]:
    """The nodes that respond, and their fencing.  Raises an error without quorum, or if it is not ours."""
    online = quorum.require(session).online
    # A frozen machine runs, but does not respond.
    nodes = [node for node in session.running() if node.name in online]
    configured = core.configured(pacemaker.cib(session, nodes))
    if configured.others:
        raise UsageError(_foreign_problem(session, configured))
    return nodes, configured


def _foreign_problem(session: Session, configured: core.Configured) -> str:
    name = session.spec.name
    names = ", ".join(configured.others)
    return (
        f"{name!r} has fence devices of another tool ({names}), which therefore manages fencing. To let this"
        f" tool manage it, remove those devices with 'crm_resource' or 'pcs', then: fab up {name}"
    )


def suspend(session: Session, machines: Sequence[Node]) -> None:
    """Before hosts are released, remove the devices, so that no host is fenced when it leaves the cluster."""
    nodes = [node for node in members(machines) if node.running]
    with suppress(ClusterError):  # one that does not respond, or has no quorum, fences no node
        configured = core.configured(pacemaker.cib(session, nodes))
        if configured.devices or configured.enabled:
            _configure(session, Fencing(), UNFENCED)


def switch_off(session: Session, nodes: Sequence[Node], configured: core.Configured) -> list[str]:
    """The devices stay configured, but unused."""
    if configured.enabled and not configured.others:
        _configure(session, provided(session, nodes), UNFENCED)
        return ["fencing is off"]
    session.report.warn(f"fencing is off, as requested. To enable it: fab fencing.on {session.spec.name}")
    return []


def _enable(
    session: Session, nodes: Sequence[Node], configured: core.Configured, fencing: Fencing
) -> list[str]:
    """Enable fencing with these devices if they work; else warn.  Returns the changes."""
    problems = fencing.problems or _test_devices(session, nodes, fencing)
    if problems:
        for text in warnings(session.spec, configured, problems):
            session.report.warn(text)
        return []
    names = session.spec.node_names
    if configured == core.wanted(fencing, names):
        # Pacemaker would ignore a device that responds again for a minute.
        status = pacemaker.look(session, list(nodes)).found
        working = status.working if status else ()
        if failed := [device.resource for device in fencing.devices if device.resource not in working]:
            _restart_devices(session, nodes, failed)
        return []
    seconds = max((device.answer_timeout for device in fencing.devices), default=0)
    if not configured.enabled:
        # Errors of the devices show in Pacemaker before any power is cut.
        _configure(session, fencing, UNFENCED)

        def wait(node: Node) -> None:
            known = known_script(fencing, node.name, seconds=seconds)
            session.remote.sudo(node, known, timeout=seconds + member.SLACK)

        session.remote.fan_out(nodes, "test the fence devices", wait)
    _configure(session, fencing, core.fenced_properties(fencing, len(names)), seconds)
    return ["enabled fencing" if not configured.enabled else "changed the fence devices"]


def _restart_devices(session: Session, nodes: Sequence[Node], ids: Sequence[str]) -> None:
    """Have Pacemaker start these devices at once, also if it still waits for an agent that has ended."""
    wake = script("fencing/wake.sh")
    session.remote.fan_out(nodes, "wake the fencers", lambda node: session.remote.sudo(node, wake))
    member.run(session, nodes, forget_script(ids))


def warnings(spec: ClusterSpec, configured: core.Configured, problems: Sequence[str]) -> list[str]:
    """The problems of the devices, with their effect.  Rented hosts have no devices, which is no problem."""
    if not problems or (core.lacks_devices(spec) and not configured.enabled):
        return []
    if configured.enabled:
        effect = "fencing does not work now, so the services of a lost node would not start elsewhere"
    else:
        effect = "fencing is off, so failovers are slower"
    return [f"{effect}: {'; '.join(problems)}"]


def _configure(session: Session, fencing: Fencing, properties: Mapping[str, str], seconds: int = 0) -> None:
    """Set the devices and the options, and wait up to that many seconds until the devices have started."""
    configure = partial(core.configure, fencing=fencing, nodes=session.spec.node_names, properties=properties)
    devices = [device.resource for device in fencing.devices]
    configuration.change(session, configure, running=devices, seconds=seconds)


def provided(session: Session, nodes: Sequence[Node]) -> Fencing:
    """The provider's fence devices, completed by the meta-data that their agents print on one node."""
    fencing = offered(session)
    agents = {device.agent for device in fencing.devices}
    printed = parse_printed(member.run(session, nodes, metadata_script(agents))) if agents else {}
    devices = []
    problems = [*fencing.problems]
    for device in fencing.devices:
        xml = printed.get(device.agent, "")
        devices.append(completed(device, xml))
        problems += [str(replace(problem, field="")) for problem in metadata_problems(device, xml)]
    return replace(fencing, devices=tuple(devices), problems=tuple(problems))


def offered(session: Session) -> Fencing:
    """The same, without the agents' meta-data."""
    fencing = session.provider.fencing(_key(session))
    return replace(fencing, arbitrated=bool(session.store.state().quorum_device))


def start_service(session: Session, machines: Sequence[Node]) -> None:
    """Start the fencing service on the provider's side if machines exist: it may have stopped."""
    if machines and session.spec.fencing:
        session.provider.prepare_fencing(_key(session))


def _key(session: Session) -> str:
    """The cluster's secret for fencing, generated if it is missing."""
    key = session.store.secret(_KEY)
    if key is None:
        key = keys.token()
        session.store.save_secret(_KEY, key)
    return key.decode()


def _test_devices(session: Session, nodes: Sequence[Node], fencing: Fencing) -> list[str]:
    """Install the devices' secrets, and query the devices.  Returns the problems, with who found them."""
    start_service(session, nodes)
    # Root can execute those that are programs.
    files = {
        path: Placed(content, 0o700 if content.startswith(b"#!") else 0o600)
        for path, content in fencing.files.items()
    }
    if files:
        place(session, nodes, files, "install the fencing secrets")
    askers: dict[str, list[str]] = {}
    with session.report.step("test the fence devices"):
        for name, answer in ask(session, fencing, nodes):
            text = answer.problem() if isinstance(answer, Answer) else str(answer)
            if text:
                askers.setdefault(text, []).append(name)
    return [asked_on(text, names) for text, names in askers.items()]


def asked_on(text: str, names: Sequence[str]) -> str:
    """The messages of a device, each with the nodes that received it."""
    return f"{text} (asked on {listed([*dict.fromkeys(names)])})"


def ask(
    session: Session, fencing: Fencing, nodes: Sequence[Node], targets: Sequence[str] | None = None
) -> list[tuple[str, Answer | ClusterError]]:
    """The name of each of those nodes with the devices' responses, or why it could not query them.

    `targets`: the nodes, by name, whose power state is queried; by default the querying nodes.
    """
    members = [node.name for node in nodes]
    query = script("fencing/check.sh")
    seconds = sum(device.answer_timeout for device in fencing.devices) + _SLACK

    def check(node: Node) -> Sequence[Answer | ClusterError]:
        asked = questions(fencing, members, node.name, targets)
        try:
            result = session.remote.sudo(node, query, stdin=check_input(asked), timeout=seconds)
            return parse_answers(result.out, asked)
        except ClusterError as error:
            return [error]

    by_node = session.remote.fan_out(nodes, "query the fence devices", check)
    return [(name, answer) for name, answers in by_node.items() for answer in answers]
