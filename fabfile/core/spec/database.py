"""The specification of a PostgreSQL server with a copy on every node (Database), and its checks."""

import ipaddress
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from .. import limits
from ..errors import Problem, named, shown

PORT = 5432
LOCALE = "C.UTF-8"
# The versions of PostgreSQL, by Debian's release.
VERSIONS = {"bookworm": 15, "trixie": 17}
# One may be lost, and each write is still on two machines before it is acknowledged.
LEAST_NODES = 3

_NAME = re.compile(r"[a-z_][a-z0-9_-]{0,62}")
_RESERVED = {"postgres", "template0", "template1", "replicator", "public"}
_SETTING = re.compile(r"[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)*")
_LOCALE = re.compile(r"(C|[a-z]{2,3}_[A-Z]{2})\.UTF-8")
_FOLDER = re.compile(r"(/[A-Za-z0-9._-]+)+")
_BUCKET = re.compile(
    r"s3://[a-z0-9][a-z0-9.-]+(/[A-Za-z0-9._-]+)*(\?(region|endpoint)=[A-Za-z0-9.:-]+(&(region|endpoint)=[A-Za-z0-9.:-]+)?)?"
)


@dataclass(frozen=True, kw_only=True)
class Database:
    """A PostgreSQL server with a copy on every node.

    id         its name in the cluster
    version    the major version of PostgreSQL, on which its files depend
    address    the IP address that follows the primary
    port       where it listens on every node
    databases  the databases in it, each with a role of the same name that owns it
    roles      more roles that may log in
    clients    networks whose hosts may connect, in addition to the nodes' own: 10.0.0.0/8
    settings   of PostgreSQL, by name
    files      more configuration: names and texts of files in the format of postgresql.conf
    backup     where its backups are: a folder that all nodes have, or s3://BUCKET/FOLDER
    locale     how its databases sort and classify text, such as en_US.UTF-8; empty: C.UTF-8
    """

    id: str
    address: str
    version: int = 0
    port: int = PORT
    databases: tuple[str, ...] = ()
    roles: tuple[str, ...] = ()
    clients: tuple[str, ...] = ()
    settings: tuple[tuple[str, str], ...] = ()
    files: tuple[tuple[str, str], ...] = ()
    backup: str = ""
    locale: str = ""

    @property
    def logins(self) -> tuple[str, ...]:
        """All roles that may log in."""
        return tuple(dict.fromkeys((*self.databases, *self.roles)))


def majority(size: int) -> int:
    """The smallest majority of that many nodes."""
    return size // 2 + 1


def problems(databases: Sequence[Database], services: Collection[str]) -> Iterator[Problem]:
    """Every problem of a cluster's databases, beside services of those ids."""
    for database in databases:
        others = [each for each in databases if each is not database]
        for check in (_general(database, others, services), _names(database), _settings(database)):
            yield from (Problem(database.id, field, text) for field, text in check)


def _general(
    database: Database, others: Sequence[Database], services: Collection[str]
) -> Iterator[tuple[str, str]]:
    # The name of files, units, attributes and of PostgreSQL's own cluster on the nodes; none has a dash.
    if not re.fullmatch(r"[a-z][a-z0-9]{0,30}", database.id):
        yield "id", f"must be lower-case letters and digits, at most 31, got {shown(database.id)}"
    if database.id in services or database.id in [each.id for each in others]:
        yield "id", "is the id of a service or another database: choose another id"
    if not 1024 <= database.port <= 65535:
        yield "port", f"{named('port')} must be from 1024 to 65535, got {database.port}"
    if same := [each.id for each in others if each.port == database.port]:
        yield "port", f"{named('port')} {database.port} belongs to {same[0]}: choose another port"
    if database.backup and not (_FOLDER.fullmatch(database.backup) or _BUCKET.fullmatch(database.backup)):
        wanted = (
            "must be the path of a folder, or s3://BUCKET/FOLDER, to which ?region=REGION and &endpoint=HOST"
        )
        yield "to", f"{named('to')} {wanted} may be added, got {shown(database.backup)}"


def _names(database: Database) -> Iterator[tuple[str, str]]:
    for field, names in (("database", database.databases), ("role", database.roles)):
        for name in names:
            if not _NAME.fullmatch(name) or name in _RESERVED or name.startswith("pg_"):
                wanted = "a name of lower-case letters, digits, _ and -, which PostgreSQL does not use itself"
                yield field, f"{named(field)} must be {wanted}, got {shown(name)}"
    for client in database.clients:
        try:
            ipaddress.ip_network(client)
        except ValueError as error:
            yield "client", f"{named('client')} must be a network such as 10.0.0.0/8: {error}"


def _settings(database: Database) -> Iterator[tuple[str, str]]:
    """Only their form: a saved specification must open, whatever postgresql/settings.py refuses."""
    if database.locale and not _LOCALE.fullmatch(database.locale):
        wanted = "a locale with UTF-8, such as en_US.UTF-8"
        yield "locale", f"{named('locale')} must be {wanted}, got {shown(database.locale)}"
    for name, value in database.settings:
        if not _SETTING.fullmatch(name) or not limits.is_line(value):
            got = shown(f"{name}={value}")
            yield "setting", f"{named('setting')} must be NAME=VALUE on one line, got {got}"
    for name, text in database.files:
        if not re.fullmatch(r"[A-Za-z0-9_-]{1,60}\.conf", name) or not limits.is_utf8(text) or "\0" in text:
            yield "conf", f"{named('conf')} must contain text files NAME.conf, got {shown(name)}"
