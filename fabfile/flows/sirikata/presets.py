"""Sirikata's services: run them from presets, with the files that the nodes need beforehand."""

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from ...core.errors import Problem, UsageError
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.services import requirements
from ...core.services.capacity import wish_problems
from ...core.sirikata import clients
from ...core.sirikata.presets import Place, Planned, Presets, followers, parse_presets, plan, plan_world
from ...core.spec.capabilities import holders, may_run
from ...core.spec.names import is_public
from ...core.spec.node import Node
from ...core.spec.service import validate
from ...core.spec.types import TYPES
from ...core.templates import ROOT
from ...effects import changes
from ...node.shared import words
from ...node.shared.contract import MAP_PREFIX, PUBLIC_PREFIX
from ..pacemaker import member, quorum
from ..services import apply, views
from ..services.hosts import answered
from ..session import Session
from . import shrink

TABLE = ROOT / "data" / "sirikata" / "presets.yaml"


def table() -> Presets:
    """Every preset.  Raises UsageError with every problem of the presets file."""
    return parse_presets(TABLE.read_text(encoding="utf-8"), str(TABLE))


def planned(
    session: Session, name: str, given: Mapping[str, str], *, number: int = 0, on: str = ""
) -> list[Planned]:
    """The service of a preset on this cluster, or those of a whole world, in the order of their start.

    Does not connect to any node.  Raises UsageError with every problem.
    """
    spec = session.spec
    capable_nodes = holders(spec)
    place = Place(
        cluster=spec.name, size=spec.size, known=spec.services, capabilities=frozenset(capable_nodes)
    )
    if name == "world":
        items = plan_world(table(), given, place)
    else:
        items = [plan(table(), name, given, place, number=number, on=on)]
        items += followers(table(), name, items[0].service.id, place)
    if spec.provider == "adhoc":
        items = list(map(_with_client_port, items))
    wanted = [item.service for item in items]
    remaining = place.without(_surplus(items)).with_(wanted).known
    problems = []
    for service in wanted:
        problems += validate(service, spec.indexes, capable_nodes)
    problems += wish_problems(remaining, spec.indexes, capable_nodes, spec.database_ids, spec.redis_ids)
    if problems:
        raise UsageError(problems)
    for warning in dict.fromkeys(text for item in items for text in item.warnings):
        session.report.warn(warning)
    return items


def _with_client_port(item: Planned) -> Planned:
    """Let a space open its port for clients, if the firewall cannot read that from its command line."""
    if item.entry is None or clients.port(item.service) in (0, item.entry.external):
        return item
    return replace(item, service=replace(item.service, open_ports=[f"{item.entry.external}/tcp"]))


def _surplus(wanted: Sequence[Planned]) -> list[str]:
    return [service_id for item in wanted for service_id in item.removes]


def start(session: Session, wanted: Sequence[Planned]) -> list[ServiceView]:
    """Remove the surplus services, then run the wanted ones, all by one change of the cluster.

    Services that already run as wanted are not changed.  May be interrupted and repeated.  Raises UsageError,
    before anything is changed, if nodes lack the programs, or if a service without a password would listen on
    a public address; ClusterError if a service does not run.
    """
    nodes = session.running()
    quorum.require(session)
    _check_addresses(session, wanted)
    _check_programs(session, nodes, wanted)
    if surplus := _surplus(wanted):
        shrink.remove(session, surplus)
    _publish_places(session, nodes, wanted)
    apply.apply(session, [item.service for item in wanted], keep_others=True)
    changes.begin()
    ids = {item.service.id for item in wanted}
    return [view for view in views.overview(session) if view.id in ids]


def _check_addresses(session: Session, wanted: Sequence[Planned]) -> None:
    """Raise UsageError if a private service would listen on a public address.

    Unchanged services of the cluster are not checked.
    """
    public = {
        node.index: f"{node.name} ({node.address})" for node in session.members() if is_public(node.address)
    }
    problems = []
    for item in wanted:
        service = item.service
        hosts = [name for index, name in public.items() if may_run(session.spec, service, index)]
        if item.private and hosts and service not in session.spec.services:
            text = (
                f"has no password, and would listen on the public address of {', '.join(hosts)}. Use private"
                f" addresses; or, if a firewall blocks other hosts, allow it: fab sirikata.{service.id}"
                f" {session.spec.name} --public=yes"
            )
            problems.append(Problem(service.id, "public", text))
    if problems:
        raise UsageError(problems)


def _check_programs(session: Session, nodes: Sequence[Node], wanted: Sequence[Planned]) -> None:
    """Raise UsageError if a node that may have to run a service lacks its program."""
    hosts_by_program: dict[str, list[str]] = {}
    for item in wanted:
        hosts = [node.name for node in nodes if may_run(session.spec, item.service, node.index)]
        for program in (words.split(item.service.command)[0], item.program):
            hosts_by_program.setdefault(program, []).extend(hosts)
    programs = requirements.lacking({f"program {program}" for program in hosts_by_program})
    missing = answered(session, session.ask(nodes, programs), "check the nodes for the programs")
    settings = table().settings
    problems = []
    for program, hosts in hosts_by_program.items():
        lacking = [name for name in dict.fromkeys(hosts) if f"program {program}" in missing.get(name, ())]
        if lacking:
            text = f"no {program}. {_remedy(session, program, settings)}"
            problems.append(Problem(", ".join(lacking), "", text))
    if problems:
        raise UsageError(problems)


def _remedy(session: Session, program: str, settings: Mapping[str, str]) -> str:
    name = session.spec.name
    if program.startswith(settings["tools"]):
        return f"To install it: fab puppet.update {name}"
    if program.startswith(settings["root"]):
        return f"To install Sirikata: fab sirikata.sync {name} ARCHIVE"
    for word, kind in TYPES.items():
        if program == kind.program:
            return f"To prepare a node for it: fab cluster.nodes.set-type {name} INDEX {word}"
    return f"To install it: fab packages.add {name} {Path(program).name}"


def _publish_places(session: Session, nodes: Sequence[Node], wanted: Sequence[Planned]) -> None:
    """Write the files that every node needs before the first service starts: public names, server maps."""
    members = {node.index: node for node in session.members()}
    places = {}
    for node in members.values():
        if node.ssh_host != node.address:
            places[f"{PUBLIC_PREFIX}{node.name}"] = node.ssh_host
    for item in wanted:
        if item.entry is not None and isinstance(item.service.on, int):
            node = members[item.service.on]
            entry = item.entry
            ends = f"{node.name}:{entry.internal} {node.ssh_host}:{entry.external} {item.service.id}"
            places[f"{MAP_PREFIX}{entry.map}-{entry.number}"] = ends
    if not places:
        return
    pairs = [f"{key}={value}" for key, value in places.items()]
    command = shlex.join([f"{table().settings['tools']}/names", *pairs])
    title = "publish the addresses of the servers"

    def publish() -> None:
        with session.report.step(title):
            member.run(session, nodes, command)

    changes.do(publish, Step(session.spec.name, title, tuple(pairs)))
