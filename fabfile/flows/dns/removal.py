"""Delete the records that a cluster has written, before a stranger can rent the addresses in them."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from ...core.dns import files, resource
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.routes import names_of, routes_of
from ...effects.ssh.fan_out import at_once
from ...node.shared.dns_providers.provider import DnsError
from ...node.shared.dns_providers.zones import AT_ONCE, UnknownZone, Zones
from ..facts import dns
from ..releases import secrets
from ..session import Session
from . import facts, setup


def retired(spec: ClusterSpec, kept_names: Sequence[str]) -> list[str]:
    """Those of the keeper's names that no service has any more."""
    served = names_of(routes_of(spec.services))
    return [name for name in kept_names if spec.writes_dns and name not in served]


def steps(names: Sequence[str]) -> list[Step]:
    return [Step(name, "delete the DNS records that the cluster has written") for name in names]


def delete_retired(session: Session, names: Sequence[str]) -> None:
    """The keeper has the names until their records are gone, so the next command repeats a failure."""
    if delete(session, names, f"To try again: fab up {session.spec.name}"):
        present = dns.cluster(session).parameters
        remaining = tuple(name for name in present.names if name not in names)
        setup.configure(session, partial(resource.put, parameters=replace(present, names=remaining)))


def all_names(session: Session) -> list[str]:
    """The names for which a cluster may have written records."""
    spec = session.spec
    if not spec.writes_dns or session.unused or not secrets.value(session, spec.dns.token):
        return []
    return [*files.names(spec), *retired(spec, dns.cluster(session).parameters.names)]


def delete(session: Session, names: Sequence[str], remedy: str) -> bool:
    """Returns whether the provider has done it.  Otherwise the command goes on, and falls short."""
    if not names:
        return True
    try:
        with session.report.step("delete the DNS records"):
            zones = facts.zones(session.spec, facts.token(session))
            at_once(names, partial(_delete, zones), max_workers=AT_ONCE)
            zones.await_publication()
    except DnsError as error:
        session.fall_short(f"the DNS records of {listed(names)} may still name the nodes: {error}. {remedy}")
        return False
    return True


def _delete(zones: Zones, name: str) -> None:
    try:
        zones.zone_of(name)
    except UnknownZone:  # the zone is deleted, or the cluster has moved to another provider
        return
    zones.give_up(zones.domain(name))
