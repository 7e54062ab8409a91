"""The output about clusters, their machines and their status, which several tasks share."""

import sys
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict
from datetime import UTC, datetime
from typing import Any

lazy from rich.console import Group, RenderableType
lazy from rich.live import Live

from ...console import streams
from ...core.ec2.lifetime import left
from ...core.ec2.prices import Price, total
from ...core.errors import ClusterError
from ...core.pacemaker.addresses import bracketed
from ...core.printable import plural
from ...core.spec.capabilities import capabilities, node_type
from ...core.spec.cluster import CLUSTER_OPTIONS
from ...core.spec.node import node_name
from ...core.spec.options import as_text
from ...core.spec.types import DEFAULT
from . import output, storage
from .corosync import device_text
from .output import document, line, present, table
from .services import listed
lazy from ...core.spec.cluster import ClusterSpec
lazy from ...core.spec.node import Node
lazy from ...flows.inventory import Inventory
lazy from ...flows.status import Status


def created(spec: ClusterSpec) -> None:
    """A saved specification, with the next step."""
    nodes = f"{plural(spec.size, 'node')} on {spec.provider}"
    line(f"{spec.name}: {nodes}. Next: fab cluster.nodes.boot {spec.name}")


def described(found: Inventory, *, as_json: bool = False) -> None:
    """A specification and the machines of its cluster."""
    spec, machines = found.spec, found.machines
    if as_json:
        document({"spec": spec, "machines": None if machines is None else _machines(found)})
        return
    facts = [("id", spec.id), *_options(spec)]
    facts.append(("services", ", ".join(service.id for service in spec.services) or "none"))
    if typed := [f"{node_name(index)} {kind}" for index, kind in enumerate(spec.types) if kind != DEFAULT]:
        facts.append(("types", ", ".join(typed)))
    if spec.provider == "adhoc":
        facts += [(node_name(index), str(host)) for index, host in spec.hosts.items()]
    present(table((spec.name, ""), facts))
    if machines is not None:
        nodes(found)


def _options(spec: ClusterSpec) -> list[tuple[str, str]]:
    """A row for each option that has a label or is set."""
    rows = []
    for option in CLUSTER_OPTIONS.values():
        value = option.value_in(spec)
        if option.applies_to(spec.provider) and (option.label or value != option.default):
            rows.append((option.label or option.name.replace("_", " "), as_text(value) or option.unset))
    return rows


def _machines(found: Inventory) -> list[dict[str, Any]]:
    """Machines for JSON: their state, type and capabilities."""
    return [
        asdict(n)
        | {"type": node_type(found.spec, n.index), "capabilities": capabilities(found.spec, n.index)}
        for n in found.machines or ()
    ]


def nodes(found: Inventory, *, as_json: bool = False) -> None:
    """The machines of a cluster, one per row.

    JSON also has the `price` in US dollars per hour; null: unknown; `price_at_most`: it may be less.
    """
    spec, machines = found.spec, found.machines or ()
    if as_json:
        rows = _machines(found)
        for row in rows:
            if price := found.prices.get(row["id"]):
                row |= {"price": price.total, "price_at_most": price.at_most}
        document(rows)
    elif not machines:
        line("no machines yet. To boot them: fab cluster.nodes.boot NAME")
    else:
        more = {
            "host": [str(spec.hosts.get(n.index, "")) for n in machines],
            "capabilities": [" ".join(capabilities(spec, n.index)) for n in machines],
            "id": [n.id if n.instance_type else "" for n in machines],
            "type": [n.instance_type + (" spot" if n.spot else "") for n in machines],
            "zone": [n.zone for n in machines],
            "public address": [n.public_address for n in machines],
            "USD/h": [str(found.prices.get(n.id, "")) for n in machines],
            "why": [n.reason for n in machines],
        }
        cells = [(n.name, "" if n.index < 0 else n.index, n.address, n.role, n.state) for n in machines]
        present(table(("machine", "index", "address", "role", "state"), cells, more))


def terminated(name: str, machines: Sequence[Node]) -> None:
    """The machines that were removed; duplicates of a node are named with their ids."""
    names = [node.name for node in machines]
    gone = ", ".join(
        f"{node.name} ({node.id})" if node.name in names[:place] else node.name
        for place, node in enumerate(machines)
    )
    line(f"{name}: terminated {gone}" if gone else f"{name}: no machines were running")


def status(found: Status, *, as_json: bool = False, verdict: bool = False) -> None:
    """The whole cluster.  With `verdict`, raises ClusterError if anything is missing."""
    if as_json:
        document(found)
    else:
        present(*status_parts(found))
    if verdict and found.missing:
        said = f"{found.name} is not ready: {'; '.join(found.missing)}. To repair: fab up {found.name}"
        raise ClusterError("\n".join([said, *found.holds]))


def brought_up(found: Status, applications: Collection[str] = ()) -> None:
    """The status after `up`, the URL of each service with a domain, and the next command.

    `applications`: those that the command was about; empty: the whole cluster.
    """
    if applications:
        found = found.only(applications)
        present(f"{found.name}: {_summary(found)}", *_entry_parts(found, is_brief=True), *_remarks(found))
    else:
        present(*status_parts(found, is_brief=True))
    named = [service for service in found.services if service.address.startswith("https://")]
    if named:
        line("")
    for service in named:
        line(f"{service.id}: {service.address}")
        name = service.address.split("/")[2]
        if service.preview:
            line(f"  on this host, without DNS: {service.preview}")
        elif name in found.dns:
            line("  the cluster keeps its DNS records" if found.dns_kept else "  check its DNS records")
        elif entrances := [node.public_address or node.address for node in found.nodes]:
            line(f"  point {name} in DNS to {', '.join(entrances)}")
            line(f"  until then: curl -k {service.address} \\")
            line(f"    --resolve {name}:443:{bracketed(entrances[0])}")
    if found.services:
        streams.err(f"To watch it: fab cluster.dashboard {found.name}")
    elif not applications:
        streams.err(f"To run a service: fab service.add {found.name} ID COMMAND")


def status_parts(found: Status, *, is_brief: bool = False) -> list[RenderableType]:
    """A cluster's status as lines and tables."""
    parts: list[RenderableType] = [
        f"{found.name}: {_summary(found)}",
        table(
            ("node", "address", "machine", "member"),
            [(n.name, n.address, n.machine, n.member) for n in found.nodes],
            {"capabilities": [" ".join(n.capabilities) for n in found.nodes]},
        ),
    ]
    parts += _entry_parts(found, is_brief=is_brief)
    if found.applications:
        rows = [
            (view.name, "; ".join(view.missing) or "running", ", ".join(view.ids))
            for view in found.applications
        ]
        volumes = {"volumes": [", ".join(view.volumes) for view in found.applications]}
        parts += ["", table(("application", "state", "services"), rows, volumes)]
    if found.objects:
        counts = [f"{'unknown' if n is None else n} in {space}" for space, n in found.objects.items()]
        parts += ["", f"objects: {', '.join(counts)}"]
    if found.device is not None and found.device.address:
        parts += ["", device_text(found.device)]
    if found.links:
        parts += ["", "; ".join(map(str, found.links))]
    if found.price is not None:
        parts += ["", f"costs {price_text(found.price)}"]
    if found.ends:
        parts.append(_expiry(found.ends))
    parts += _updates(found)
    if not is_brief:
        parts += ["", *found.survival.lines()]
    return [*parts, *_remarks(found)]


def _entry_parts(found: Status, *, is_brief: bool) -> list[RenderableType]:
    """Its services, volumes, Redis and data folders."""
    parts: list[RenderableType] = []
    if found.services:
        parts += ["", listed(found.services, is_brief=is_brief)]
    if jobs := [f"{view.id}: {view.runs}" for view in found.services if view.runs]:
        parts += ["", *jobs]
    if found.volumes:
        parts += ["", storage.volumes(found.volumes)]
    if found.redis:
        parts += ["", storage.redis(found.redis)]
    if found.data:
        parts += ["", storage.data(found.data)]
    return parts


def _remarks(found: Status) -> list[str]:
    lines = [f"held: {hold}" for hold in found.holds]
    lines += [f"created by other tools: {each}" for each in found.foreign]
    lines += [f"warning: {warning}" for warning in found.warnings]
    lines += [f"failed: {failure}" for failure in found.failures]
    lines += [f"problem: {problem}" for problem in found.problems]
    return lines


def _updates(found: Status) -> list[str]:
    """A line for each thing that waits for a rolling upgrade."""
    roll = f"fab cluster.roll {found.name} --upgrade"
    lines = []
    if found.updates:
        lines.append(f"security updates wait on {_examples(found.updates)}. To install them: {roll}")
    if found.reboots:
        lines.append(f"a reboot waits on {', '.join(found.reboots)}. To reboot one at a time: {roll}")
    if found.old_libraries:
        lines.append(
            f"programs use old libraries on {_examples(found.old_libraries)}. To restart them: {roll}"
        )
    return lines


def _examples(by_machine: Mapping[str, Sequence[str]]) -> str:
    """The machines, and the first three of their names: `node0, node1 (curl, haproxy)`."""
    names = sorted({name for of_one in by_machine.values() for name in of_one})
    more = ", …" if len(names) > 3 else ""
    return f"{', '.join(by_machine)} ({', '.join(names[:3])}{more})"


def _expiry(ends: str) -> str:
    rest = left(ends, datetime.now(UTC))
    if rest is None:
        return "never expires"
    hours, minutes = divmod(max(int(rest.total_seconds()) // 60, 0), 60)
    return f"expires at {ends}, in {hours} h {minutes} min"


def _summary(found: Status) -> str:
    """A cluster's quorum, coordinator, nodes and fencing in one line."""
    if found.quorate is None:
        return "unknown: no node responds"
    online = f"{found.online} of {found.size} nodes online"
    if not any(node.machine == "running" for node in found.nodes):
        return f"{'no node is running' if found.nodes else 'not booted'}, {online}"
    quorum = "quorate" if found.quorate else "NO QUORUM"
    unfenced = ", no fence devices" if found.lacks_devices else ", FENCING OFF"
    fenced = {True: ", fencing on", False: unfenced, None: ""}[found.fenced]
    return f"{quorum}, coordinator {found.coordinator or 'none'}, {online}{fenced}"


def price_text(*prices: Price) -> str:
    """The total of prices and its parts, unknown ones included."""
    price = total(prices)
    parts = {"instances": price.instances, "disks": price.disks, "public addresses": price.addresses}
    known = ", ".join(f"{name} {'unknown' if p is None else f'{p:.4f}'}" for name, p in parts.items())
    return f"{price} USD per hour ({known})"


def watch(looks: Iterator[Status]) -> None:
    """Redraw the status each second until interrupted; in a pipe, print it again."""
    if not sys.stdout.isatty():
        for found in looks:
            present(*status_parts(found), "")
            streams.flush()
            time.sleep(1)
    first, console = Group("querying the cluster ..."), output.console()
    with suppress(KeyboardInterrupt), Live(first, console=console, auto_refresh=False) as live:
        for found in looks:
            live.update(Group(*output.shown(status_parts(found))), refresh=True)
            time.sleep(1)
