"""The second phase of DNS: each name belongs to this cluster.  It comes when the services run.

Only this phase takes a name over, or gives it up.  The keeper on the nodes never does.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial

from ...core.clusterfile.wanted import Wanted
from ...core.dns import files
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...effects import changes
from ...effects.ssh.fan_out import at_once
from ...node.shared.dns_providers.domain import Domain, marker_name
from ...node.shared.dns_providers.provider import DnsError, Record
from ..alerts import history
from ..facts import dns, pacemaker
from ..phase import Operation, Phase
from ..releases import secrets
from ..session import Session
from . import facts, removal


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The names of a cluster.

    addresses     those of its nodes
    retired       the names that the keeper has, but no service
    error         why the provider cannot be asked
    may_ask       whether a file is applied; other commands only warn of a step that needs consent
    is_successor  whether it has just been restored
    """

    domains: Sequence[Domain] = ()
    addresses: Sequence[str] = ()
    retired: Sequence[str] = ()
    error: str = ""
    may_ask: bool = False
    is_successor: bool = False


def refusal(spec: ClusterSpec, domain: Domain) -> str:
    """Why no consent gives a cluster this name.  A CI job always consents, even with the wrong file."""
    is_namesake = domain.owner.rpartition("-")[0] == spec.name
    if not domain.owner or (is_namesake and spec.id not in domain.noted("replaces")):
        return ""
    return (
        f"the cluster {domain.owner} keeps the records of {domain.name}. To take them from it, first delete"
        f" the TXT records of {marker_name(domain.name)}"
    )


def _step(spec: ClusterSpec, found: Facts, domain: Domain) -> Step | None:
    if refusal(spec, domain) or domain.follows([other.name for other in found.domains]):
        return None
    if foreign := domain.foreign(found.addresses):
        records = ", ".join(sorted(map(str, foreign)))
        ttl = max(record.ttl or 0 for record in foreign)
        details = (f"resolvers may keep them for {ttl} s",) if ttl else ()
        return Step(
            domain.name, f"replace the DNS records that point elsewhere: {records}", details, "delete"
        )
    if not domain.owner:
        return Step(domain.name, "point its DNS records to the nodes")
    if domain.owner != spec.id:
        action = f"take its DNS records over from the cluster {domain.owner}"
        return Step(domain.name, action, consent="" if found.is_successor else "yes")
    return None


def plan(spec: ClusterSpec, found: Facts) -> list[Operation]:
    steps = []
    foreign = {}
    for domain in found.domains:
        step = _step(spec, found, domain)
        if step and (found.may_ask or not step.consent):
            steps.append(step)
            foreign[domain.name] = domain.foreign(found.addresses)
    return [
        Operation(steps, partial(_claim, foreign=foreign, addresses=found.addresses)),
        Operation(removal.steps(found.retired), partial(removal.delete_retired, names=found.retired)),
    ]


def shortfalls(spec: ClusterSpec, found: Facts) -> list[str]:
    sentences = [f"the DNS records cannot be checked: {found.error}"] if found.error else []
    for domain in found.domains:
        step = _step(spec, found, domain)
        if step and step.consent and not found.may_ask:
            sentences.append(f"{domain.name} stays as it is. Only 'fab up --file=FILE' can {step.action}")
        sentences.append(refusal(spec, domain))
    return list(filter(None, sentences))


def _claim(session: Session, foreign: Mapping[str, Sequence[Record]], addresses: Sequence[str]) -> None:
    """`foreign` has each name, with the records that go.  The timeline keeps them, for a way back."""
    former = [
        f"replace the DNS record {name} {record.ttl or 'auto'} {record}"
        for name, records in foreign.items()
        for record in records
    ]
    history.note(session, "up", former)

    names = {name: list(map(str, records)) for name, records in foreign.items()}
    member = pacemaker.member(session, session.running())
    with session.report.step("write the DNS records"):
        facts.ADMIN.call(session, member.name, "claim", names=names, addresses=addresses)


def _read(session: Session, spec: ClusterSpec, wanted: Wanted) -> Facts:
    names = files.names(spec)
    retired = removal.retired(spec, dns.cluster(session).parameters.names) if spec.writes_dns else []
    if not names:
        return Facts(retired=retired)
    token = wanted.secrets.get(spec.dns.token) or secrets.value(session, spec.dns.token)
    if not token:  # a restore has yet to find it in the backups
        return Facts()
    try:
        domains = facts.domains(facts.zones(spec, token), names)
    except DnsError as error:
        return Facts(error=str(error))
    return Facts(
        domains=domains,
        retired=retired,
        addresses=[] if session.unused else facts.addresses(session),
        may_ask=wanted.final is not None,
        is_successor=bool(wanted.restore or spec.restore) and not dns.cluster(session).parameters.names,
    )


def _forecast(session: Session, wanted: Wanted) -> list[Operation]:
    final = wanted.final
    assert final
    found = _read(session, final, wanted)
    if found.error:
        # A real run asks the provider again.
        report = session.fall_short if changes.active() else session.report.warn
        report(shortfalls(final, found)[0])
    if not found.domains:
        return plan(final, found)
    by_host = at_once([host.host for host in final.adhoc.hosts], partial(facts.ssh_addresses, session))
    coming = [address for addresses in by_host for address in addresses]
    return plan(final, replace(found, addresses=[*found.addresses, *coming]))


def phase(wanted: Wanted) -> Phase[Facts]:
    return Phase(
        gather=lambda session: _read(session, session.spec, wanted),
        plan=plan,
        shortfalls=shortfalls,
        forecast=partial(_forecast, wanted=wanted) if wanted.final else None,
        runs_once=True,
    )
