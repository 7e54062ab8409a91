"""Set, list and remove the secrets of a cluster; a change restarts the services that use it."""

from collections.abc import Mapping
from dataclasses import dataclass, replace

from ...core import limits
from ...core.alerts import settings as alert_settings
from ...core.clusterfile.keys import word
from ...core.errors import NotFound, Problem, UsageError, named, shown
from ...core.preview import Step
from ...core.report import listed
from ...core.services.plan import Goal, secret_step
from ...core.spec import alerts, guards
from ...core.spec.cluster import ClusterSpec
from ...core.spec.service import Service, needed_secrets
from ...core.spec.service_checks import secret_names, variable_of
from ...effects import changes, keys
from ...effects.files.text import expanded, read_secret
from ...effects.store import log
from .. import loop
from ..alerts import phase as receivers
from ..dns import access as dns_access
from ..dns import setup as dns_setup
from ..facts import places
from ..proxy import certificates, routing
from ..releases import secrets
from ..session import Session
from . import goals, planning, reconcile


@dataclass(frozen=True)
class SecretView:
    """The name of a secret, and the ids of the services and of the receivers of alerts that use it."""

    name: str
    services: tuple[str, ...]
    alerts: tuple[str, ...] = ()
    proxy: bool = False
    dns: bool = False


def overview(session: Session) -> list[SecretView]:
    """The secrets of a cluster, without their values."""
    of_proxy = certificates.secret_fields(session.spec)
    views = []
    for name in secrets.names(session):
        users = tuple(service.id for service in _users(session, name))
        views.append(
            SecretView(
                name,
                users,
                _receivers(session, name),
                proxy=name in of_proxy or bool(_databases(session, name)),
                dns=_is_dns_token(session, name),
            )
        )
    return views


def set_secret(session: Session, name: str, value: str = "", file: str = "") -> list[str] | None:
    """Save a secret: that `value`, else the text of a `file`, else the variable of that name.

    Returns the ids of the restarted services; None if it had this value.  If one of them fails, the secret
    and all services return to the former value, and this raises ClusterError.
    """
    _require_right_name(session, name)
    value = _checked_value(name, value, file)
    log.conceal([value])
    _require_same_backup_key(session, name, value)
    proxy_field = certificates.secret_fields(session.spec).get(name)
    if proxy_field and (problem := certificates.value_problem(session, proxy_field, value)):
        raise UsageError(f"the new value of {name} {problem}")
    if _is_password(session, name) and (problem := guards.login_problem(value)):
        raise UsageError(f"{name} {problem}")
    if _is_dns_token(session, name):
        dns_access.require_working(session, value)
    steps = receivers.check_secret(session, name, value)
    if secrets.value(session, name) != value:
        changes.announce(*steps)
    restarted = _save(session, name, value)
    if steps:
        receivers.update(session)
    is_for_proxy = proxy_field or _databases(session, name) or _is_password(session, name)
    if is_for_proxy and any(node.running for node in session.members()):
        loop.take(session, routing.PHASE)
    if _is_dns_token(session, name) and any(node.running for node in session.members()):
        loop.take(session, dns_setup.PHASE)
    if name not in _needed(session.spec):
        session.report.note(f"nothing in {session.spec.name} uses {name} yet")
    return restarted


def _needed(spec: ClusterSpec) -> set[str]:
    """The names of the secrets that a cluster uses."""
    names = {name for service in spec.services for name in needed_secrets(service)}
    names.update(name for database in spec.databases for name in database.login_secrets)
    names.update(name for _, _, name in alert_settings.needed_secrets(spec))
    names.update(certificates.secret_fields(spec), (spec.dns.token, spec.backup.key, spec.backup.ca))
    return names - {""}


def _require_right_name(session: Session, name: str) -> None:
    """Raise UsageError if nothing uses a name, and a secret in use is more likely meant than a new one."""
    spec = session.spec
    needed = _needed(spec)
    if name in needed:
        return
    variable = variable_of(name)
    namesakes = sorted(other for other in needed if variable_of(other).upper() == variable.upper())
    if variable != name:
        # The name of an application is no accident, and that application may be about to come.
        application = spec.application(name.partition(".")[0])
        prefix = application.secret_prefix if application else name.removesuffix(variable)
        namesakes = [other for other in namesakes if other == prefix + variable_of(other)]
    if namesakes:
        raise UsageError(
            f"nothing in {spec.name} uses a secret named {name}. Did you mean {' or '.join(namesakes)}? To"
            f" change that one: fab secrets.set {spec.name} {namesakes[0]}. For a new service, export"
            f" {variable} when you add the service"
        )


def _require_same_backup_key(session: Session, name: str, value: str) -> None:
    """A user who believed that the key has changed would throw away the only one that opens the backups."""
    backup = session.spec.backup
    if name == backup.key and value.strip() != places.access(session, backup.to).passphrase:
        raise UsageError(
            f"{name} encrypts the backups in {backup.to}, and cannot change. For a new key, export it, name a"
            " new folder in 'backup', and apply the cluster file"
        )


def _is_password(session: Session, name: str) -> bool:
    return any(service.password == name for service in session.spec.services)


def _is_dns_token(session: Session, name: str) -> bool:
    return session.spec.writes_dns and name == session.spec.dns.token


def _save(session: Session, name: str, value: str) -> list[str] | None:
    is_same = secrets.value(session, name) == value
    users = _users(session, name)
    if not users or not any(node.running for node in session.members()):
        # `up` gives the services the new version of their secrets.
        step = secret_step(name, value, replaces=secrets.value(session, name) is not None)
        secrets.save(session, {name: value})
        changes.begin(*([] if is_same else [step]))
        return None if is_same else []

    goal = goals.with_secret_versions(session, Goal(services=users, secrets={name: value}, add_missing=False))
    present = planning.configured_services(session)
    outdated = [service for service in goal.services if _is_outdated(session, service, present)]
    result = reconcile.reach_goal(session, replace(goal, services=outdated))
    if not result.steps:
        return None
    return [step.subject for step in result.steps if step.effect == "restart"]


def _is_outdated(session: Session, service: Service, present: Mapping[str, Service]) -> bool:
    """Whether the cluster or the specification has another version of a service's secrets."""
    configured = present.get(service.id, service)
    return service not in session.spec.services or configured.secrets_version != service.secrets_version


def remove(session: Session, name: str) -> None:
    """Delete a secret.  Raises NotFound, or UsageError while a service uses it."""
    known = secrets.names(session)
    if name not in known:
        raise NotFound(f"no secret {shown(name)} in {session.spec.name!r} (known: {listed(known) or 'none'})")
    if users := [service.id for service in _users(session, name)]:
        raise UsageError(f"{name} is used by {listed(users)}: change or remove these services first")
    if receiver_ids := _receivers(session, name):
        command = f"fab alerts.remove {session.spec.name} {receiver_ids[0]}"
        raise UsageError(
            f"{name} is used for alerts to {listed(receiver_ids)}. To remove a receiver: {command}"
        )
    if field := certificates.secret_fields(session.spec).get(name):
        raise UsageError(
            f"{name} is used by the proxy: first remove it from {word(field)} in the cluster file"
        )
    if ids := _databases(session, name):
        raise UsageError(f"{name} is a password of {listed(ids)}: first remove it from container-logins")
    if _is_dns_token(session, name):
        raise UsageError(f"{name} is the token for DNS: first remove dns from the cluster file")
    secrets.forget(session, name)
    changes.begin(Step(name, "delete it"))


def _users(session: Session, name: str) -> list[Service]:
    return [service for service in session.spec.services if name in needed_secrets(service)]


def _databases(session: Session, name: str) -> list[str]:
    return [database.id for database in session.spec.databases if name in database.login_secrets]


def _receivers(session: Session, name: str) -> tuple[str, ...]:
    return tuple(alerts.users(session.spec.alerts, session.spec.heartbeat, name))


def _checked_value(name: str, value: str, file: str) -> str:
    """Raises UsageError if the name or the value cannot be those of an environment variable."""
    if predicates := secret_names((name,)):
        raise UsageError([Problem("", "key", f"{named('key')} {predicate}") for predicate in predicates])
    if file and not value:
        # Editors end the last line.
        value = (
            read_secret(str(expanded(file)))
            .decode(errors="surrogateescape")
            .removesuffix("\n")
            .removesuffix("\r")
        )
    value = value or keys.of_environment(name)
    if not value:
        text = f"the variable {variable_of(name)} is not set, or is empty. Export it, or add {named('file')}"
        raise UsageError(Problem("", "file", text))
    if predicate := limits.secret_problem(value):
        raise UsageError(f"{name} {predicate}")
    return value
