"""Alerts: the nodes report incidents to webhooks, by mail, or to a command."""

from dataclasses import replace
from typing import Any

from ..core.errors import named
from ..core.spec.alerts import HEARTBEAT, Alert
from . import cluster_named, options, show, task
from .show.output import line


@task(
    changes=True,
    iterable=["secret"],
    help={
        "webhook": "the URL that gets each message by POST, or the name of a secret or variable with it",
        "format": "the webhook's payload: json (default), slack or alertmanager",
        "mail": "the addresses that get each message, separated by commas",
        "smtp": "the mail server: smtp://[USER:PASSWORD@]HOST[:PORT] or smtps://…, or the name of a secret or"
        " variable with it",
        "sender": "the address that mails come from (default: the first one of --mail)",
        "command": "a shell command line that one node runs as root for each message",
        "secret": "a secret that the command gets as an environment variable",
        "heartbeat": "the URL that the cluster requests each minute while it has quorum, or the name of a"
        " secret or variable with it",
        "id": "the receiver's name; an existing one is replaced (default: webhook, mail or command)",
    },
)
def add(
    c: Any,
    name: str,
    secret: list[str],
    webhook: str = "",
    format: str = "",
    mail: str = "",
    smtp: str = "",
    sender: str = "",
    command: str = "",
    heartbeat: str = "",
    id: str = "",
) -> None:
    """Send alerts to a webhook, by mail or to a command; or set a heartbeat.

    URLs are saved as secrets of the cluster.
    """
    cluster = cluster_named(c, name)
    alert = Alert(
        id=id,
        webhook=webhook,
        format=format,
        mail=options.parse.comma_separated(mail),
        smtp=smtp,
        sender=sender,
        command=command,
        secrets=tuple(secret),
    )
    typed = options.parse.Typed()
    if heartbeat and alert != Alert(id=""):
        typed.problem("heartbeat", "takes no other options: add a receiver by a command of its own")
    elif not heartbeat and alert == Alert(id=id):
        others = f"{named('mail')}, {named('command')} or {named('heartbeat')}"
        typed.problem("webhook", f"or {others} is needed")
    typed.refuse(cluster.spec)

    if heartbeat:
        receiver = HEARTBEAT
        is_new = cluster.set_heartbeat(heartbeat)
    else:
        receiver = id or alert.kind or "receiver"
        is_new = cluster.add_alert(replace(alert, id=receiver), overwrite=bool(id))
    line(f"{receiver} is {'saved' if is_new else 'unchanged'}. To try it: fab alerts.test {name}")


@task(name="list")
def list_alerts(c: Any, name: str, json: bool = False) -> None:
    """List the receivers of alerts, and the messages that wait for them."""
    show.alerts.receivers(name, cluster_named(c, name).alerts(), as_json=json)


@task(name="test", changes=True, help={"id": "only this receiver, or 'heartbeat'"})
def try_out(c: Any, name: str, id: str = "") -> None:
    """Send a test message to every receiver, and check that all nodes reach it."""
    show.alerts.trials(cluster_named(c, name).test_alerts(id))


@task(changes=True, help={"id": "the receiver's name, or 'heartbeat'"})
def remove(c: Any, name: str, id: str) -> None:
    """Remove a receiver of alerts, or the heartbeat."""
    cluster_named(c, name).remove_alert(id)
    line(f"{id} is removed")
