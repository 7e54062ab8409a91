"""The receivers of a cluster's alerts (Alert), and their checks.

URLs and passwords are secrets of the cluster, so a specification holds only the names of those secrets.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from .. import limits
from ..errors import Problem, named, shown

FORMATS: Final = ("json", "slack", "alertmanager")
# Commands name the heartbeat by this id.
HEARTBEAT: Final = "heartbeat"

_ID = re.compile(r"[a-z][a-z0-9-]{0,30}")
_SECRET = re.compile(r"[A-Za-z_][A-Za-z0-9_]{0,127}")
_ADDRESS = re.compile(r"[A-Za-z0-9.!#$%&'*+/=?^_`{|}~-]{1,64}@[A-Za-z0-9.-]{1,253}")
_LONGEST_COMMAND = 4000
_KINDS = ("webhook", "mail", "command")
# Each option that only one kind of receiver has, with that kind.
_OWNERS = {"format": "webhook", "smtp": "mail", "sender": "mail", "secrets": "command"}


@dataclass(frozen=True, kw_only=True)
class Alert:
    """A receiver of alerts: exactly one of `webhook`, `mail` and `command` is set.

    id       its name in the cluster
    webhook  the name of the secret with an http or https URL
    format   the payload of the webhook: json, slack or alertmanager; empty: json
    mail     the addresses that get a mail
    smtp     the name of the secret with the mail server: smtp://[USER:PASSWORD@]HOST[:PORT], or smtps://
    sender   the address that mails come from; empty: the first one of `mail`
    command  a shell command line, which runs as root on one node
    secrets  the names of the secrets that the command gets as environment variables
    """

    id: str
    webhook: str = ""
    format: str = ""
    mail: tuple[str, ...] = ()
    smtp: str = ""
    sender: str = ""
    command: str = ""
    secrets: tuple[str, ...] = ()

    @property
    def kind(self) -> str:
        """webhook, mail or command; empty if none of them is set."""
        return next((kind for kind in _KINDS if getattr(self, kind)), "")

    @property
    def secret_names(self) -> tuple[str, ...]:
        """The names of all secrets that it needs."""
        return tuple(name for name in (self.webhook, self.smtp, *self.secrets) if name)


def is_secret_name(text: str) -> bool:
    return bool(_SECRET.fullmatch(text))


def users(alerts: Sequence[Alert], heartbeat: str, secret: str) -> list[str]:
    """The ids of the receivers that need a secret, including the heartbeat."""
    ids = [alert.id for alert in alerts if secret in alert.secret_names]
    if secret == heartbeat:
        ids.append(HEARTBEAT)
    return ids


def problems(alerts: Sequence[Alert], heartbeat: str = "") -> list[Problem]:
    """Every problem of a cluster's receivers; `heartbeat` is the name of the secret with its URL."""
    found = []
    seen = set()
    for alert in alerts:
        if alert.id in seen:
            found.append(Problem(alert.id, "id", "is the id of another receiver: choose another id"))
        seen.add(alert.id)
        for check in (_identity, _options, _values):
            found += [Problem(alert.id, field, text) for field, text in check(alert)]
    if heartbeat and not is_secret_name(heartbeat):
        found.append(Problem("", "heartbeat", _not_a_name("heartbeat")))
    return found


def _identity(alert: Alert) -> Iterator[tuple[str, str]]:
    if not _ID.fullmatch(alert.id):
        wanted = "must be lower-case letters, digits and dashes, start with a letter, at most 31"
        yield "id", f"{named('id')} {wanted}, got {shown(alert.id)}"
    if alert.id == HEARTBEAT:
        yield "id", f"{named('id')} {HEARTBEAT} is reserved for the heartbeat: choose another id"


def _options(alert: Alert) -> Iterator[tuple[str, str]]:
    kinds = [kind for kind in _KINDS if getattr(alert, kind)]
    if not kinds:
        yield "webhook", f"a receiver needs {named('webhook')}, {named('mail')} or {named('command')}"
    if len(kinds) > 1:
        both = " and ".join(map(named, kinds))
        yield kinds[1], f"{both} cannot be combined: add a receiver for each of them"
    for option, kind in _OWNERS.items():
        if getattr(alert, option) and kind not in kinds:
            yield option, f"{named(option)} applies only to {named(kind)}: leave it out"
    if alert.mail and not alert.smtp:
        yield "smtp", f"{named('mail')} needs a mail server: add {named('smtp')}"


def _values(alert: Alert) -> Iterator[tuple[str, str]]:
    names = [("webhook", alert.webhook), ("smtp", alert.smtp)]
    for field, name in names:
        if name and not is_secret_name(name):
            yield field, _not_a_name(field)
    if not all(map(is_secret_name, alert.secrets)):
        yield "secrets", _not_a_name("secrets")
    if alert.format and alert.format not in FORMATS:
        yield "format", f"{named('format')} must be one of {', '.join(FORMATS)}, got {shown(alert.format)}"

    addresses = [("mail", address) for address in alert.mail]
    if alert.sender:
        addresses.append(("sender", alert.sender))
    for field, address in addresses:
        if not _ADDRESS.fullmatch(address):
            yield field, f"{named(field)} must be an address such as ops@example.org, got {shown(address)}"

    if alert.command.isspace() or not limits.is_line(alert.command) or len(alert.command) > _LONGEST_COMMAND:
        yield "command", f"{named('command')} must be one line of 1 to {_LONGEST_COMMAND} characters"


def _not_a_name(field: str) -> str:
    """The value is not shown, since it may be the secret itself."""
    return (
        f"{named(field)} must be the name of a secret, such as OPS_URL. To save one: fab secrets.set NAME KEY"
    )
