"""Sirikata: archives of its builds, and a task for each of its services."""

import shlex
from collections.abc import Mapping, Sequence
from typing import Any

import yaml
from invoke.collection import Collection

from .. import library
from ..core.errors import NodeFailures
from ..core.spec.types import required_capability
from ..core.templates import ROOT
from . import accepts, cluster_named, options, show, task
from .show.output import line, present, table
from .show.progress import reporter
lazy from ..core.sirikata.presets import Planned
lazy from ..core.spec.service import Service
lazy from ..flows.sirikata.rollout import RolledOut

_ONE = {
    "on": "the preferred node, from 0; 'any'; or 'capability:WORD'",
    "number": "the number of the service, from 1 (default: the next free one)",
}


@task
def presets(c: Any) -> None:
    """List the presets of Sirikata services."""
    rows = []
    for name, preset in library.sirikata.presets().presets.items():
        ports = (str(p) if isinstance(p, int) else f"{p[0]}+{p[1]}" for p in preset.ports.values())
        rows.append((name, preset.summary, " ".join(ports), " ".join(preset.options)))
    present(table(("preset", "what", "ports", "options"), rows))


@task(
    changes=True,
    help={
        "dir": "a directory with bin/, lib/ and share/",
        "output": "the archive (default sirikata.tar.bz2)",
    },
)
def package(c: Any, dir: str, output: str = "sirikata.tar.bz2") -> None:
    """Pack a build of Sirikata into an archive."""
    made = library.sirikata.package(dir, output, reporter())
    line(f"{made.path}: {made.files} files, {made.size} bytes, SHA-256 {made.sha256}")


@task(
    changes=True,
    help={
        "archive": "an archive made by sirikata.package, or a URL that the nodes can download",
        "sha256": "the archive's SHA-256 checksum (default: the one in ARCHIVE.sha256)",
    },
)
def sync(c: Any, name: str, archive: str, sha256: str = "") -> None:
    """Install an archive on all nodes."""
    _show_version(name, cluster_named(c, name).sync_sirikata(archive, sha256=sha256))


@task(changes=True)
def rollback(c: Any, name: str) -> None:
    """Restore the previous version of Sirikata."""
    _show_version(name, cluster_named(c, name).rollback_sirikata())


def _show_version(name: str, done: RolledOut) -> None:
    """The installed version and the restarted services.

    Raises NodeFailures if nodes that should run do not: they get it when they are back.
    """
    line(
        f"{name}: Sirikata {done.now.short} is in use on {', '.join(done.nodes)}; before: {done.before.short}"
    )
    line(f"restarted: {', '.join(done.restarted) or 'no services'}")
    if done.absent:
        raise NodeFailures("install Sirikata", done.absent, done.nodes)


def _preset_task(preset: str, summary: str, helps: Mapping[str, str]) -> Any:
    """The task of one preset, with the preset's options."""
    more = {} if preset == "world" else _ONE

    def run(c: Any, name: str, *, dry_run: bool, on: str = "", number: str = "", **given: str) -> None:
        typed, cluster = options.parse.Typed(), cluster_named(c, name)
        which = typed.number(number or "0", "number", least=0)
        typed.refuse(lambda: cluster.plan_preset(preset, given, on=on))
        if dry_run:
            _show_plan(name, cluster.plan_preset(preset, given, number=which, on=on))
        else:
            for view in cluster.start_preset(preset, given, number=which, on=on):
                show.services.service(view)

    run.__doc__ = f"{summary}."
    help = {**helps, **more, "dry_run": "only print the equivalent commands"}
    defaults = {**dict.fromkeys((*helps, *more), ""), "dry_run": False}
    return task(changes=True, name=preset, help=help)(accepts(defaults)(run))


def _show_plan(cluster: str, wanted: Sequence[Planned]) -> None:
    """The equivalent commands in order, then the constraints and the server maps."""
    for item in wanted:
        for service_id in item.removes:
            line(f"# {service_id} is removed first")
        line(_command(cluster, item.service))
    line("")
    for service in (item.service for item in wanted):
        for other in service.after:
            line(f"{service.id} starts after {other}, and stops when {other} stops")
        if word := required_capability(service.on):
            where = f"runs on any node with the capability {word}"
        elif service.on is None:
            where = "runs on any node"
        elif service.failover:
            where = f"prefers node{service.on}, and runs elsewhere if that node fails"
        else:
            where = f"runs on node{service.on} only"
        line(f"{service.id} {where}")
    for item in wanted:
        if item.entry is not None:
            entry = item.entry
            line(
                f"server {entry.number} of the map {entry.map} is node{item.service.on}, ports"
                f" {entry.internal} and {entry.external}"
            )


def _command(cluster: str, service: Service) -> str:
    """The `fab service.add` that runs a service."""
    words = ["fab", "service.add", cluster, service.id, service.command]
    if service.on is not None:
        words.append(f"--on={service.on}")
    if not service.failover:
        words.append("--no-failover")
    words += [f"--after={other}" for other in service.after]
    for option in ("health", "log", "monitor", "start_timeout", "stop_timeout"):
        if getattr(service, option) != getattr(type(service), option, ""):
            words.append(f"--{option.replace('_', '-')}={getattr(service, option)}")
    return shlex.join(words)


def collection() -> Collection:
    """The tasks of this module, and a task for each preset."""
    found = Collection("sirikata", presets, package, sync, rollback)
    for preset, (summary, helps) in outline(
        (ROOT / "data" / "sirikata" / "presets.yaml").read_text(encoding="utf-8")
    ).items():
        found.add_task(_preset_task(preset, summary, helps))
    return found


def outline(text: str) -> dict[str, tuple[str, dict[str, str]]]:
    """Each preset's summary, and its options with their help, without checks.

    An unreadable table has no presets here; presets.parse_presets() reports the reason.
    """
    try:
        # This is twenty times as fast, if the library is available, and runs at each start of `fab`.
        table = yaml.load(text, Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader))
        found = {name: (preset["summary"], _help(preset)) for name, preset in table["presets"].items()}
        return found | {"world": ("Run a whole world, in order", _help(table["world"]))}
    except yaml.YAMLError, AttributeError, KeyError, TypeError:
        return {}


def _help(preset: Mapping[str, Any]) -> dict[str, str]:
    """The help of each option, with its choices and its default, unless that depends on others."""
    helps = {}
    for name, port in preset.get("ports", {}).items():
        what = "the port" if name == "port" else f"the {name} port"
        helps[name] = (
            f"{what} (default {port})"
            if isinstance(port, int)
            else f"{what} (default {port[0]}, {port[1]} more for each next one)"
        )
    for name, option in preset.get("options", {}).items():
        default, choices = str(option.get("default", "")), " or ".join(option.get("choices", ()))
        shown = "" if "{{" in default or not default else f"default {default}"
        extra = "; ".join(part for part in (choices, shown) if part)
        helps[name] = str(option["help"]) + (f" ({extra})" if extra else "")
    return helps
