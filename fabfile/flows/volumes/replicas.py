"""The replicas and mounts of the volumes: configure the nodes, fill empty replicas, wait for healing."""

import time
from collections.abc import Collection, Mapping, Sequence
from contextlib import nullcontext

from ...core.errors import ClusterError, UsageError
from ...core.files import answers
from ...core.report import listed
from ...core.spec.node import Node
from ...core.volumes import files, state
from ...core.volumes.state import States
from ...node.shared.contract import BRICK_UNIT, GLUSTER_PORT, MOUNT_UNIT, SLOWEST_HEALING
from ...node.shared.volumes import layout
from ...node.shared.volumes.state import State
from ..facts import volumes as facts
from ..puppet import programs
from ..replicas import places, ports
from ..replicas.actions import VOLUMES
from ..session import Session
from . import remount

# All in seconds.
_CONNECT_TIMEOUT = 45
# Healing may take any time while it makes progress.  A large file shows none until it is complete.
_PATIENCE = 600


def outdated(session: Session, states: States) -> dict[str, list[str]]:
    """The nodes that must be configured, with the paths of the files that differ."""
    differences = {}
    for node in session.running():
        present = states.get(node.name)
        if present is None:
            continue
        paths = answers.outdated(present.files, facts.wanted_files(session, node))
        # An empty replica is started when it is filled.
        is_holder = node.index in session.spec.holders and present.is_formatted
        needed = files.units(is_holder=is_holder, compares=node.name == files.comparer(session.spec))
        if paths or not set(needed).issubset(present.active):
            differences[node.name] = paths
    return differences


def configure(session: Session, differences: Mapping[str, Sequence[str]]) -> None:
    """Write the files on the nodes of those names, and restart the units that read those paths."""
    spec = session.spec
    _require_configurable(session)
    newcomers = [name for name, paths in differences.items() if f"{layout.ETC}/brick.vol" in paths]
    idle = [name for name in newcomers if BRICK_UNIT not in facts.states(session)[name].active]
    if idle:
        ports.require_free(session, idle, [GLUSTER_PORT], "volumes")
        ports.open_in_group(session, [GLUSTER_PORT])
    for volume in spec.volumes:
        places.share(session, volume.backup)

    nodes = [node for node in session.running() if node.name in differences]
    wanted = {node.name: facts.wanted_files(session, node) for node in nodes}

    def write(node: Node) -> None:
        stop = files.readers(differences[node.name])
        start = files.units(is_holder=node.index in spec.holders, compares=node.name == files.comparer(spec))
        VOLUMES.call(session, node.name, "configure", wanted=wanted[node.name], stop=stop, start=start)

    with session.report.step("configure the volumes"):
        session.remote.fan_out(nodes, "configure the volumes", write)


def configure_in_turn(session: Session, differences: Mapping[str, Sequence[str]]) -> None:
    """Like configure(), on one node at a time, so that the services and a majority of replicas go on.

    Raises ClusterError at the first node that does not return, or whose replica the majority needs.
    """
    _require_configurable(session)
    holders = session.spec.holder_names
    for name, paths in differences.items():
        if name in _reached(session):
            _await_return(session, holders)
            wait(session)
        remounts = MOUNT_UNIT in files.readers(paths)
        with remount.vacated(session, name) if remounts else nullcontext():
            configure(session, {name: paths})
            _await_return(session, [name] if name in holders else [], mount=name)
    wait(session)


def _require_configurable(session: Session) -> None:
    """The units need this version's programs, and the removal of a node may have gone on without them."""
    programs.require_current(session)
    if problems := state.remount_problems(facts.states(session)):
        raise UsageError(problems)


def renew_locks(session: Session) -> None:
    """A lock reaches a replica that has returned only when its program takes it again.

    All nodes must reach that replica by now, since a service may move to any of them.
    """
    for name in [name for name, found in facts.states(session).items() if found.has_weak_locks]:
        with session.report.step(f"restart the services of volumes on {name}, for their locks"):
            remount.restart_services(session, name)


def _reached(session: Session) -> set[str]:
    """The nodes whose replicas are in use."""
    words = state.replica_states(session.spec, facts.states(session))
    return {name for name, word in words.items() if word in ("current", "healing")}


def _await_return(session: Session, holders: Collection[str], mount: str = "") -> None:
    """Wait until those replicas are in use, and the `mount` of that node works.  Raises ClusterError."""

    def is_back() -> bool:
        if mount and not facts.states(session).get(mount, State()).works:
            return False
        return _reached(session).issuperset(holders)

    if not session.wait_until(is_back, timeout=_CONNECT_TIMEOUT, poll=0.5, longest=2):
        raise _unreachable(session, set(holders) - _reached(session) or session.spec.holder_names)


def compare(session: Session) -> None:
    """Compare all files of the replicas, and repair them.  After a failure, the nodes try it again."""
    with session.report.step("compare the replicas of the volumes"):
        try:
            VOLUMES.call(session, files.comparer(session.spec), "compare_replicas")
        except ClusterError as error:
            session.report.warn(f"the replicas of the volumes are not compared yet: {error}")


def fill(session: Session, empty: Sequence[str]) -> None:
    """Give those nodes a replica.  If no other has data, this creates the file system."""
    spec = session.spec
    states = facts.states(session)
    if silent := [name for name in spec.holder_names if name not in states]:
        raise ClusterError(f"no replica of the volumes is added without {listed(silent)}: fab up {spec.name}")
    if not any(states[name].has_data for name in spec.holder_names):
        with session.report.step("create the replicas of the volumes"):
            VOLUMES.call_on(session, empty, "format_replica", volume_id=files.volume_id(spec))
            await_connections(session, spec.holder_names)
        return

    formatted = [name for name in spec.holder_names if name not in empty]
    with session.report.step(f"start the replicas of the volumes on {listed(empty)}"):
        _announce(session, formatted, empty)
        VOLUMES.call_on(session, empty, "format_replica", volume_id=files.volume_id(spec))
        await_connections(session, spec.holder_names)
    wait(session)


def _announce(session: Session, formatted: Sequence[str], empty: Sequence[str]) -> None:
    """Let each replica know that the new ones lack everything."""
    replicas = [session.spec.holder_names.index(name) for name in empty]

    def is_known() -> bool:
        VOLUMES.call(session, formatted[0], "announce_empty", replicas=replicas)
        return all(VOLUMES.call_on(session, formatted, "blames_for_everything", replicas=replicas).values())

    if not session.wait_until(is_known, timeout=_CONNECT_TIMEOUT, poll=1, longest=3):
        raise _unreachable(session, formatted)


def await_connections(session: Session, holders: Collection[str]) -> None:
    """Wait until every node that answers reaches those replicas.  Raises ClusterError."""
    numbers = {session.spec.holder_names.index(name) for name in holders}

    def is_connected() -> bool:
        return all(numbers.issubset(found.connected) for found in facts.states(session).values())

    if not session.wait_until(is_connected, timeout=_CONNECT_TIMEOUT, poll=0.5, longest=2):
        raise _unreachable(session, holders)


def await_use(session: Session, holders: Collection[str]) -> None:
    """Like await_connections().  After losses in turn, no replica may be complete before they have healed."""
    await_connections(session, holders)
    if not all(found.works for found in facts.states(session).values()):
        wait(session)


def _unreachable(session: Session, holders: Collection[str]) -> ClusterError:
    return ClusterError(
        f"not all nodes reach the replicas of the volumes on {listed(sorted(holders))}."
        f" {ports.advice(session, [GLUSTER_PORT])}, and see there: journalctl -u 'sirikata-volumes*'"
    )


def wait(session: Session) -> None:
    """Wait while the replicas heal; warns if that makes no progress."""
    if not session.spec.volumes:
        return
    states = facts.states(session)
    are_current = set(state.replica_states(session.spec, states).values()) == {"current"}
    if are_current and state.checked_protection(session.spec, states) != "healing":
        renew_locks(session)
        return
    with session.report.step("wait for the healing of the volumes"):
        # Clients try a replica every three seconds.
        session.wait_until(lambda: _are_reached(session), timeout=_CONNECT_TIMEOUT, poll=0.5, longest=2)
        renew_locks(session)
        if not _await_healing(session):
            session.report.warn(f"the volumes do not heal: fab cluster.status {session.spec.name}")


def _are_reached(session: Session) -> bool:
    states = facts.states(session)
    replicas = state.replica_states(session.spec, states)
    return "unreachable" not in replicas.values() and all(found.connected for found in states.values())


def _await_healing(session: Session) -> bool:
    """Wait until healing has ended, or cannot go on since a replica is missing.  False: it is stuck."""
    patience = _PATIENCE + sum(volume.disk_bytes for volume in session.spec.volumes) / SLOWEST_HEALING
    last_pending = -1
    deadline = 0.0
    done = False

    def has_ended() -> bool:
        nonlocal last_pending, deadline, done
        states = facts.states(session)
        done = state.checked_protection(session.spec, states) != "healing"
        pending = sum(found.pending for found in states.values())
        if pending != last_pending:
            last_pending = pending
            deadline = time.monotonic() + patience
        return done or time.monotonic() >= deadline

    # A look examines every file that waits, which takes the processors from the healers.
    session.wait_until(has_ended, timeout=24 * 3600, poll=0.5, longest=60)
    return done


def loss(session: Session, node: Node) -> str:
    """Why the volumes could not be written to without that one of several replicas; empty if they could."""
    spec = session.spec
    if not spec.volumes or node.index not in spec.holders:
        return ""
    states = facts.states(session)
    if states and not any(found.has_data for found in states.values()) and len(states) >= len(spec.holders):
        return ""
    replicas = state.replica_states(spec, states)
    lacking = [
        f"{name} is {word}" for name, word in replicas.items() if name != node.name and word != "current"
    ]
    if not lacking:
        return ""
    return (
        f"without {node.name}, too few current replicas of the volumes would be left (the replica on"
        f" {' and the replica on '.join(lacking)}). Wait until they have healed, or repair them:"
        f" fab up {spec.name}"
    )


def restart(session: Session, node: Node) -> None:
    """Restart the programs of volumes on a node that runs no services."""
    if session.spec.volumes:
        units = files.units(is_holder=node.index in session.spec.holders)
        VOLUMES.call(session, node.name, "configure", wanted={}, stop=units, start=units)


def working_node(session: Session, volume: str = "") -> str:
    """A node whose mount works: first one with that disk, then one with a replica.  Raises ClusterError."""
    states = facts.states(session)
    working = [name for name, found in states.items() if found.works]
    if not working:
        name = session.spec.name
        raise ClusterError(
            f"no node of {name} reaches a majority of the volumes' replicas. To repair: fab up {name}"
        )
    return state.disk_node(states, volume) or max(working, key=lambda name: states[name].has_data)
