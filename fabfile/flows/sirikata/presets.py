"""Sirikata's services: run them from presets, with the files that the nodes need beforehand."""

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from ...core import words
from ...core.errors import Problem, UsageError
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.services import requirements
from ...core.services.capacity import wish_problems
from ...core.sirikata.presets import Place, Planned, Presets, parse_presets, plan, plan_world
from ...core.spec.capabilities import holders, may_run
from ...core.spec.names import is_public
from ...core.spec.node import Node
from ...core.spec.service import validate
from ...core.spec.types import TYPES
from ...core.templates import ROOT
from ...effects import changes
from ..pacemaker import member, quorum
from ..services import apply, views
from ..services.hosts import answered
from ..session import Session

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
    spec, has = session.spec, holders(session.spec)
    place = Place(cluster=spec.name, size=spec.size, known=spec.services, capabilities=frozenset(has))
    if name == "world":
        found = plan_world(table(), given, place)
    else:
        found = [plan(table(), name, given, place, number=number, on=on)]
    wanted = [item.service for item in found]
    problems = [problem for service in wanted for problem in validate(service, spec.indexes, has)]
    if problems := problems + wish_problems(place.with_(wanted).known, spec.indexes, has, spec.database_ids):
        raise UsageError(problems)
    return found


def start(session: Session, wanted: Sequence[Planned]) -> list[ServiceView]:
    """Run the services, all by one change of the cluster.

    Services that already run as wanted are not changed.  May be interrupted and repeated.  Raises UsageError,
    before anything is changed, if nodes lack the programs, or if a service without a password would listen on
    a public address; ClusterError if a service does not run.
    """
    nodes = session.running()
    quorum.require(session)
    _check_addresses(session, wanted)
    _check_programs(session, nodes, wanted)
    _publish_places(session, nodes, wanted)
    apply.apply(session, [item.service for item in wanted], keep_others=True)
    changes.begin()
    ids = {item.service.id for item in wanted}
    return [view for view in views.overview(replace(session, spec=session.store.spec())) if view.id in ids]


def _check_addresses(session: Session, wanted: Sequence[Planned]) -> None:
    """Raise UsageError if a private service would listen on a public address.

    Unchanged services of the cluster are not checked.
    """
    public = {n.index: f"{n.name} ({n.address})" for n in session.members() if is_public(n.address)}
    problems = []
    for item in wanted:
        service = item.service
        able = [name for index, name in public.items() if may_run(session.spec, service, index)]
        if item.private and able and service not in session.spec.services:
            text = (
                f"has no password, and would listen on the public address of {', '.join(able)}. Use private"
                f" addresses; or, if a firewall blocks other hosts, allow it: fab sirikata.{service.id}"
                f" {session.spec.name} --public=yes"
            )
            problems.append(Problem(service.id, "public", text))
    if problems:
        raise UsageError(problems)


def _check_programs(session: Session, nodes: Sequence[Node], wanted: Sequence[Planned]) -> None:
    """Raise UsageError if a node that may have to run a service lacks its program."""
    where: dict[str, list[str]] = {}
    for item in wanted:
        able = [node.name for node in nodes if may_run(session.spec, item.service, node.index)]
        for program in (words.split(item.service.command)[0], item.program):
            where.setdefault(program, []).extend(able)
    programs = requirements.lacking({f"program {program}" for program in where})
    missing = answered(session, session.ask(nodes, programs), "check the nodes for the programs")
    settings = table().settings
    problems = []
    for program, able in where.items():
        if lacking := [name for name in dict.fromkeys(able) if f"program {program}" in missing.get(name, ())]:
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
    return f"To install it: fab cluster.nodes.run {name} 'sudo apt-get install -y {Path(program).name}'"


def _publish_places(session: Session, nodes: Sequence[Node], wanted: Sequence[Planned]) -> None:
    """Write the files that every node needs before the first service starts: public names, server maps."""
    members = {node.index: node for node in session.members()}
    places = {f"sirikata-public-{n.name}": n.ssh_host for n in members.values() if n.ssh_host != n.address}
    for item in wanted:
        if item.entry is not None and isinstance(item.service.on, int):
            node, entry = members[item.service.on], item.entry
            ends = f"{node.name}:{entry.internal} {node.ssh_host}:{entry.external} {item.service.id}"
            places[f"sirikata-map-{entry.map}-{entry.number}"] = ends
    if not places:
        return
    pairs = [f"{key}={value}" for key, value in places.items()]
    command = shlex.join([f"{table().settings['tools']}/names", *pairs])
    title = "publish the addresses of the servers"

    def publish() -> None:
        with session.report.step(title):
            member.run(session, nodes, command)

    changes.do(publish, Step(session.spec.name, title, tuple(pairs)))
