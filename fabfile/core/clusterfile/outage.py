"""Divide a cluster file into what a cluster can apply while hosts are down, and what has to wait for them.

A change is applied only if a returning host catches up with it by itself, or can safely lag behind.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from ..preview import Step
from ..releases import history
from ..services.difference import differing
from ..services.plan import Goal
from ..spec import mounts
from ..spec.capabilities import may_run
from ..spec.cluster import ClusterSpec
from ..spec.dns import Dns
from ..spec.node import node_name
from ..spec.relations import needed_by
from ..spec.service import Service, database_of, redis_ids
from .wanted import Wanted

# The fields of the settings that need neither Puppet nor every node.
_APPLIED = (
    *("acme", "acme_root", "acme_check", "certificates", "proxy_address", "trusted_proxies"),
    *("dns", "load_balancer", "alerts", "heartbeat", "operators", "revoked", "releases"),
    *("applications", "allowed", "shared_needs"),
    "private_files",
    "private_names",
    "env_files",
)


@dataclass(frozen=True, kw_only=True)
class Division:
    """The parts of a file.  `unfinished`: the steps of `now` that concern only the hosts that are down."""

    now: Wanted
    later: Wanted
    unfinished: Sequence[Step]


def divide(saved: ClusterSpec, wanted: Wanted, down: Collection[int], *, has_master: bool) -> Division:
    """`down`: the indexes of the hosts that are down.  `has_master`: whether the Puppet master runs."""
    assert wanted.settings and wanted.final and wanted.services and wanted.software is not None
    settings = replace(saved, **{name: getattr(wanted.settings, name) for name in _APPLIED})
    now = Wanted(settings=settings, secrets=wanted.secrets, undone=wanted.undone, error=wanted.error)
    later = replace(wanted, secrets={}, undone=())

    unfinished = []
    if settings.operators != saved.operators:
        unfinished += [Step(node_name(index), "update the operators' keys") for index in down]
    if settings.dns != saved.dns or settings.dns.token in wanted.secrets:
        unfinished += [Step(node_name(index), "get the settings for DNS") for index in down]

    goal = wanted.services
    stranded = _stranded(saved, goal.services, down)
    needs_more = any(_needs_more(saved, wanted, service, has_master=has_master) for service in goal.services)
    # The services of a file change together: one may take over the domain or the port of another.
    if needs_more or not all(_keeps_its_place(saved, service) for service in stranded):
        return Division(now=now, later=later, unfinished=unfinished)

    # The DNS records follow the services.
    now = replace(now, services=_without(goal, stranded), final=wanted.final)
    later = replace(later, services=None, final=replace(wanted.final, dns=Dns()))
    if has_master:
        now = replace(now, software=wanted.software)
        later = replace(later, software=None)
    for service in stranded:
        if differing(saved.service(service.id) or service, service):
            unfinished.append(Step(service.id, "change and restart it", effect="restart"))
    return Division(now=now, later=later, unfinished=unfinished)


def _stranded(spec: ClusterSpec, services: Sequence[Service], down: Collection[int]) -> list[Service]:
    """The services that cannot run without those hosts."""
    running = [index for index in spec.indexes if index not in down]
    ids = {service.id for service in services if not any(may_run(spec, service, index) for index in running)}
    while True:
        followers = {service.id for service in services if ids & {*service.after, *service.beside}}
        # They would get a release that is not deployed.
        followers |= {service.id for service in services if service.extends in ids}
        if followers <= ids:
            return [service for service in services if service.id in ids]
        ids |= followers


def _keeps_its_place(saved: ClusterSpec, service: Service) -> bool:
    """Whether a service exists, and at most gets another release or other settings of its process."""
    known = saved.service(service.id)
    return known is not None and not differing(history.with_settings(known, service), service)


def _needs_more(saved: ClusterSpec, wanted: Wanted, service: Service, *, has_master: bool) -> bool:
    """Whether a service uses a database, a volume, a Redis or a user that cannot be created now."""
    assert wanted.software is not None
    for entry in wanted.databases or ():
        known = saved.database(entry.id)
        if known is None and needed_by(entry.id, [service]):
            return True
        if known and database_of(service) == entry.id and not set(entry.logins) <= set(known.logins):
            return True
    if not all(saved.volume(mounts.parse(text).volume) for text in service.volumes):
        return True
    if not all(map(saved.redis_server, redis_ids(service))):
        return True
    new_needs = set(wanted.software.needs).difference(saved.software.needs)
    return not has_master and any(need.kind == "user" and need.name == service.user for need in new_needs)


def _without(goal: Goal, stranded: Sequence[Service]) -> Goal:
    ids = {service.id for service in stranded}
    return replace(
        goal,
        services=[service for service in goal.services if service.id not in ids],
        contents={key: content for key, content in goal.contents.items() if key not in ids},
        untouched={*goal.untouched, *ids},
    )
