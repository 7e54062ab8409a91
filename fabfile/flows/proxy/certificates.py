"""The certificates of the proxy among the secrets of a home: the cluster's own, and those of the user."""

from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime

from ...core.errors import ClusterError, Problem, named
from ...core.proxy import acme, state
from ...core.proxy.bundle import PEER_NAME, Credentials
from ...core.spec.cluster import ClusterSpec
from ...core.spec.routes import file_stem
from ...effects import certificates, keys, web_certificates
from ...effects.store import log
from ...effects.web_certificates import Certificate
from ..facts import authorities
from ..releases import secrets
from ..session import Session

_ACCOUNT = "proxy-account.pem"
_OWN = "proxy-name-"
_USABLE = "Get one whose whole chain has keys of RSA 2048, P-256 or stronger, and signatures with SHA-2"


def credentials(session: Session, names: Sequence[str]) -> Credentials:
    """The certificates for those names; the cluster's own are made when they are first needed."""
    authority = authorities.authority(session, "proxy")
    brought = _brought(session)
    served = {}
    for name in names:
        certificate = _best(brought, name)
        served[name] = certificate.pem if certificate else _issued(session, authority, name, client=False)

    ordered = to_order(session, names)
    return Credentials(
        authority=authorities.trusted(session, "proxy"),
        peer=_issued(session, authority, PEER_NAME, client=True),
        served=served,
        ordered=ordered,
        thumbprint=web_certificates.thumbprint(account(session)) if ordered else "",
    )


def to_order(session: Session, names: Sequence[str]) -> list[str]:
    """Those of the names whose certificates come from an ACME directory."""
    if not session.spec.acme:
        return []
    return [name for name in uncovered(session, names) if acme.can_order(session.spec, name)]


def uncovered(session: Session, names: Sequence[str]) -> list[str]:
    """Those of the names that no certificate of the user is for."""
    brought = _brought(session)
    return [name for name in names if _best(brought, name) is None]


def account(session: Session) -> bytes:
    """The key of the cluster's ACME account."""
    return _made_once(session, _ACCOUNT, web_certificates.account_key)


def forget_account(session: Session) -> None:
    """Have a new account made.  The proxy answers the challenges of whoever has the account's key."""
    session.store.forget_secret(_ACCOUNT)


def unused(session: Session, names: Sequence[str]) -> list[str]:
    """The names of the secrets whose certificates are for none of those names."""
    brought = _brought(session)
    return [secret for secret in brought if not any(brought[secret].covers(name) for name in names)]


def _made_once(session: Session, name: str, make: Callable[[], bytes]) -> bytes:
    content = session.store.secret(name)
    if content is None:
        content = make()
        session.store.save_secret(name, content)
    return content


def _issued(session: Session, authority: bytes, name: str, *, client: bool) -> bytes:
    secret = _OWN + file_stem(name)
    content = session.store.secret(secret)
    if content is None or not certificates.matches(content, authority, [name]):
        content = certificates.issue(authority, [name], client=client)
        session.store.save_secret(secret, content)
    return content


def _brought(session: Session) -> dict[str, Certificate]:
    """The user's certificates, by the names of their secrets.  Raises ClusterError if one is missing."""
    brought = {}
    for name in session.spec.certificates:
        try:
            brought[name] = web_certificates.read((secrets.value(session, name) or "").encode())
        except ValueError as error:
            remedy = f"To replace it: fab secrets.set {session.spec.name} {name} --file=FILE"
            raise ClusterError(f"the secret {name} {error}. {remedy}") from error
    return brought


def _best(brought: Mapping[str, Certificate], name: str) -> Certificate | None:
    covering = [certificate for certificate in brought.values() if certificate.covers(name)]
    return max(covering, key=lambda certificate: certificate.end, default=None)


def secret_fields(spec: ClusterSpec) -> dict[str, str]:
    """The secrets that the proxy needs, each with the option that names it."""
    fields = dict.fromkeys(spec.certificates, "certificates")
    if spec.acme_root:
        fields[spec.acme_root] = "acme_root"
    return fields


def value_problem(session: Session, field: str, value: str) -> str:
    """Why a secret of that option cannot get a value, as a predicate of the secret; empty if it can."""
    try:
        if field == "acme_root":
            web_certificates.read_chain(value.encode())
            return ""
        certificate = web_certificates.read(value.encode())
    except ValueError as error:
        return str(error)
    if certificate.end < datetime.now(UTC):
        return f"has a certificate that expired on {certificate.end:%Y-%m-%d}"

    # This host comes first, since a new cluster has no HAProxy yet.
    reason = web_certificates.tls_failure(certificate) or _refusal_of_haproxy(session, certificate)
    return f"has a certificate that the proxy cannot use ({reason}). {_USABLE}" if reason else ""


def _refusal_of_haproxy(session: Session, certificate: Certificate) -> str:
    """Why the HAProxy of a node does not load it; empty if it does, or if no node that responds has one."""
    nodes = [] if session.unused else [node for node in session.members() if node.running]
    states = session.answers(nodes, state.STATE)
    for node in nodes:
        if node.name in states and states[node.name].installed:
            return session.remote.sudo(node, state.trial_script(), stdin=certificate.pem).out.strip()
    return ""


def offered(
    session: Session, target: ClusterSpec, filed: Mapping[str, str]
) -> tuple[dict[str, str], list[Problem]]:
    """The new values of the proxy's secrets, exported or `filed`, and the problems of these secrets."""
    values = {}
    problems = []
    for name, field in secret_fields(target).items():
        stored = secrets.value(session, name)
        value = keys.of_environment(name) or filed.get(name) or stored
        command = f"fab secrets.set {target.name} {name} --file=FILE"
        is_in_use = value == stored and name in secret_fields(session.spec)
        if not value:
            text = f"names {name}, which is unknown. Export that variable, or: {command}"
            problems.append(Problem("", field, f"{named(field)} {text}"))
        elif not is_in_use and (problem := value_problem(session, field, value)):
            problems.append(Problem("", field, f"{named(field)}: the secret {name} {problem}"))
        elif value != stored:
            values[name] = value
    log.conceal(values.values())
    return values, problems
