"""The checks of a token and of the zones, before anything changes."""

from collections.abc import Mapping, Sequence

from ...core.dns import files
from ...core.errors import Problem, UsageError, named
from ...core.spec.cluster import ClusterSpec
from ...core.spec.dns import located
from ...core.spec.routes import routes_of
from ...effects import keys
from ...effects.store import log
from ...node.shared.dns_providers.provider import DnsError
from ...node.shared.dns_providers.zones import UnknownZone
from ..releases import secrets
from ..session import Session
from . import claims, facts


def offered(
    session: Session, final: ClusterSpec, filed: Mapping[str, str], *, restores: bool
) -> tuple[dict[str, str], list[Problem]]:
    """The token in the environment or the secrets file, if it is new, and the problems of a file's `dns`.

    Only what is new is tried, so that an outage of the provider stops no deployment.
    """
    if not final.writes_dns:
        return {}, []
    name = final.dns.token
    stored = secrets.value(session, name)
    token = keys.of_environment(name) or filed.get(name) or stored
    if not token:
        # Without its name: the user may have written the token itself, and some look like names.
        return {}, [located("token", f"{named('token')} names an unknown secret. Export that variable")]
    log.conceal([token])

    names = files.names(final)
    if routes_of(final.services) and not names:
        return {}, [located("zone", f"no domain of a service is in the zone {final.dns.zone}")]
    if token == stored and final.dns == session.spec.dns:
        names = [domain for domain in names if domain not in files.names(session.spec)]
    # A restore may turn out to be a copy, which leaves the names to their cluster.
    problems = _problems(final, token, names, may_be_taken=restores)
    return ({} if token == stored else {name: token}), problems


def require_working(session: Session, token: str) -> None:
    """Raise UsageError unless the provider accepts a new value of the token."""
    if problems := _problems(session.spec, token, files.names(session.spec), may_be_taken=True):
        raise UsageError(problems)


def _problems(spec: ClusterSpec, token: str, names: Sequence[str], *, may_be_taken: bool) -> list[Problem]:
    problems = []
    served = []
    try:
        zones = facts.zones(spec, token)
        for name in names:
            try:
                zones.zone_of(name)
                served.append(name)
            except UnknownZone as error:
                remedy = f"Check the domain; or set {named('zone')}, to keep only the domains in one zone"
                problems.append(located("zone", f"{error}. {remedy}"))
        domains = facts.domains(zones, served)
    except DnsError as error:
        return [*problems, located("token", f"{error}. Check {spec.dns.token} and its permissions")]

    for domain in domains:
        if not may_be_taken and (refusal := claims.refusal(spec, domain)):
            problems.append(located("provider", refusal))
    return problems
