"""The receivers as the nodes get them, with the values of secrets."""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import asdict

from ...node.shared.alerts import Receiver
from ..errors import Problem, named
from ..spec.alerts import HEARTBEAT, is_secret_name
from ..spec.cluster import ClusterSpec
from . import urls

# The values of the cluster's secrets, by name.
Secrets = Mapping[str, str]


def url_secrets(spec: ClusterSpec) -> list[tuple[str, str, str]]:
    """For each URL: the id of its receiver, its field, and the name of its secret."""
    found = []
    for alert in spec.alerts:
        if alert.webhook:
            found.append((alert.id, "webhook", alert.webhook))
        if alert.smtp:
            found.append((alert.id, "smtp", alert.smtp))
    if spec.heartbeat:
        found.append((HEARTBEAT, "heartbeat", spec.heartbeat))
    return found


def needed_secrets(spec: ClusterSpec) -> list[tuple[str, str, str]]:
    """Like url_secrets(), with the secrets of commands."""
    found = url_secrets(spec)
    for alert in spec.alerts:
        found += [(alert.id, "secrets", name) for name in alert.secrets if is_secret_name(name)]
    return found


def problems(spec: ClusterSpec, secrets: Secrets) -> list[Problem]:
    """The secrets that are missing, and those that are no valid URL."""
    found = []
    for receiver, field, name in needed_secrets(spec):
        if name not in secrets:
            text = f"{named(field)} names the unknown secret {name}. To save it: fab secrets.set {spec.name}"
            found.append(Problem(receiver, field, f"{text} {name}"))
        elif field != "secrets" and (text := urls.form_problem(field, secrets[name])):
            found.append(Problem(receiver, field, f"{named(field)} is not valid: {text}"))
    return found


def reach_problems(spec: ClusterSpec, secrets: Secrets) -> list[Problem]:
    """The receivers that the nodes certainly cannot reach."""
    found = []
    for receiver, field, name in url_secrets(spec):
        if text := urls.unreachable(spec, secrets.get(name, "")):
            found.append(Problem(receiver, field, text))
    return found


def held_heartbeat(spec: ClusterSpec) -> str:
    """The sentence for a restored copy whose heartbeat is stopped."""
    command = f"fab alerts.add {spec.name} --heartbeat={spec.heartbeat}"
    return f"the heartbeat of this copy is stopped. Give it a URL of its own, and start it: {command}"


def render(spec: ClusterSpec, secrets: Secrets, host: str = "") -> str:
    """The settings as one line; `host` is the address at which local nodes reach this host."""

    def url(name: str) -> str:
        return urls.through_host(secrets[name], host) if name else ""

    receivers = []
    for alert in spec.alerts:
        receiver = Receiver(
            id=alert.id,
            kind=alert.kind,
            url=url(alert.webhook or alert.smtp),
            format=alert.format or "json",
            mail=list(alert.mail),
            sender=alert.sender,
            command=alert.command,
            variables={name: secrets[name] for name in alert.secrets},
        )
        receivers.append(asdict(receiver))
    heartbeat = "" if spec.holds_heartbeat else url(spec.heartbeat)
    return json.dumps({"receivers": receivers, "heartbeat": heartbeat}) + "\n"


def digest(text: str) -> str:
    """What templates/alerts/look.sh prints for these settings."""
    return hashlib.sha256(text.encode()).hexdigest()


# That of a node without the file.
NONE = digest('{"receivers": [], "heartbeat": ""}\n')
