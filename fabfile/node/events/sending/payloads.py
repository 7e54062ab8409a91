"""A message in the form that each kind of receiver expects."""

from collections.abc import Sequence
from datetime import UTC, datetime

from ..state import Message

# All in seconds.  Alertmanager resolves an alert by itself at its end, so an alert outlasts a few reminders.
_FIRING_FOR = 4 * 60
_TEST_FOR = 60
# It ignores a resolution whose end is still to come by its own clock.
_CLOCK_SKEW = 5


def headline(cluster: str, message: Message) -> str:
    """For example: [critical] demo: node1 was lost and fenced"""
    label = "resolved" if message.status == "resolved" else message.severity
    return f"[{label}] {cluster}: {message.text}"


def plain(cluster: str, message: Message) -> dict[str, str]:
    """The fields of a message, for JSON and for commands."""
    return {
        "cluster": cluster,
        "id": message.id,
        "status": message.status,
        "severity": message.severity,
        "kind": message.kind,
        "subject": message.subject,
        "text": message.text,
        "started": _timestamp(message.started),
        "time": _timestamp(message.time),
    }


def slack(cluster: str, message: Message) -> dict[str, str]:
    """For an incoming webhook.  Slack takes these three characters for markup, such as <!channel>."""
    return {
        "text": headline(cluster, message).replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
    }


def alertmanager(cluster: str, messages: Sequence[Message], now: float) -> list[dict[str, object]]:
    """For POST /api/v2/alerts.  A resolution has the labels of its alert, and an end that is over."""
    return [_alert(cluster, message, now) for message in messages]


def _alert(cluster: str, message: Message, now: float) -> dict[str, object]:
    if message.status == "resolved":
        end = message.time - _CLOCK_SKEW
    else:
        end = now + (_TEST_FOR if message.kind == "test" else _FIRING_FOR)
    labels = {
        "alertname": f"Sirikata{message.kind.capitalize()}",
        "cluster": cluster,
        "subject": message.subject,
        "severity": message.severity,
        "incident": message.id,
    }
    return {
        "labels": labels,
        "annotations": {"summary": message.text},
        "startsAt": _timestamp(message.started),
        "endsAt": _timestamp(max(end, message.started)),
    }


def for_webhook(form: str, cluster: str, message: Message, now: float) -> object:
    if form == "alertmanager":
        return alertmanager(cluster, [message], now)
    return slack(cluster, message) if form == "slack" else plain(cluster, message)


def mail_body(cluster: str, message: Message) -> str:
    lines = [message.text, ""]
    lines += [f"{name}: {value}" for name, value in plain(cluster, message).items() if name != "text"]
    lines += ["", f"To see what happened: fab cluster.timeline {cluster}"]
    lines += [f"To check the cluster: fab cluster.status {cluster} --check"]
    return "\n".join(lines) + "\n"


def _timestamp(time: float) -> str:
    """RFC 3339."""
    return datetime.fromtimestamp(time, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
