"""The specification of a PostgreSQL database that is replicated to every node (Database), and its checks."""

import ipaddress
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import MISSING, dataclass, replace
from typing import Any, Final

from .. import limits
from ..errors import Problem, named, shown
from .options import declared, option, value_problems
from .service_checks import secret_names, server_id

PORT = 5432
NO_ADDRESS = "none"
LOCALE = "C.UTF-8"
# The versions of PostgreSQL, by Debian's release.
VERSIONS = {"bookworm": 15, "trixie": 17}
# One may be lost, and each write is still on two machines before it is acknowledged.
LEAST_NODES = 3
# In `container_logins`, in the place of a secret.
NO_PASSWORD = "none"
SUPERUSER = "postgres"
# The role and the database that containers get when they ask for those of the superuser.
STAND_IN = "postgres_app"

_NAME = re.compile(r"[a-z_][a-z0-9_-]{0,62}")
_LOGIN = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.@-]{0,62}")
_RESERVED = {"postgres", "template0", "template1", "replicator", "public"}
_SETTING = re.compile(r"[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)*")
_FOLDER = r"(/[A-Za-z0-9._-]+)+"
_PARAMETER = r"(region|endpoint)=[A-Za-z0-9.:-]+"
_BUCKET = rf"s3://[a-z0-9][a-z0-9.-]+(/[A-Za-z0-9._-]+)*(\?{_PARAMETER}(&{_PARAMETER})?)?"
# The check of an option that names a repository of backups.
BACKUP_PLACE: Final[dict[str, Any]] = {
    "pattern": f"{_FOLDER}|{_BUCKET}",
    "expected": "the path of a folder, or s3://BUCKET/FOLDER, to which ?region=REGION and &endpoint=HOST"
    " may be added",
}


def is_name(name: str) -> bool:
    """Whether a database or a role of that name can be declared."""
    return bool(_NAME.fullmatch(name)) and name not in _RESERVED and not name.startswith("pg_")


def _network_error(text: str) -> str:
    """Why a text is no network, as the end of a sentence; empty if it is one."""
    try:
        ipaddress.ip_network(text)
    except ValueError as error:
        return f" ({error})"
    return ""


_NAMES: Final[dict[str, Any]] = {
    "valid": is_name,
    "expected": "a name of lower-case letters, digits, _ and -, which PostgreSQL does not use itself",
}


@dataclass(frozen=True, kw_only=True)
class Database:
    """A PostgreSQL server with a copy on every node.

    id        its name in the cluster
    version   the major version of PostgreSQL, on which its files depend
    restored  whether it comes from the backups of another cluster, whose passwords its declared roles lose

    The other fields are options.  The flags of `postgresql.add`, the keys of files and their schema follow
    from these declarations.  `settings`, `files` and `container_logins` are pairs of a name and a text.
    """

    id: str
    address: str = option(
        MISSING,
        "the floating IP address of the primary: an unused address in the nodes' network, or 'none' to"
        " connect through each node's proxy",
        unset="auto; on your own hosts or with fencing off, none",
    )
    version: int = 0
    restored: bool = False
    port: int = option(
        PORT,
        "the port on every node",
        in_place=True,
        valid=lambda port: 1024 <= port <= 65535,
        expected="from 1024 to 65535",
    )
    databases: tuple[str, ...] = option(
        (), "a database and the role that owns it", unset="the id", flag="database", in_place=True, **_NAMES
    )
    roles: tuple[str, ...] = option((), "another role that may log in", flag="role", in_place=True, **_NAMES)
    clients: tuple[str, ...] = option(
        (),
        "a network that may connect, in addition to the nodes, such as 10.0.0.0/8",
        flag="client",
        in_place=True,
        valid=lambda text: not _network_error(text),
        expected="a network such as 10.0.0.0/8",
        hint=_network_error,
    )
    settings: tuple[tuple[str, str], ...] = option(
        (), "NAME=VALUE of PostgreSQL's configuration", flag="setting", in_place=True
    )
    files: tuple[tuple[str, str], ...] = option(
        (), "*.conf files with additional PostgreSQL settings", flag="conf", word="conf", in_place=True
    )
    backup: str = option(
        "",
        "its backup repository: a folder that is mounted on all nodes, or s3://BUCKET/FOLDER",
        flag="to",
        command="fab postgresql.backup {name} ID --to=PLACE",
        **BACKUP_PLACE,
    )
    locale: str = option(
        "",
        "the locale by which a new database sorts text, such as en_US.UTF-8",
        unset=LOCALE,
        pattern=r"C|(C|[a-z]{2,3}_[A-Z]{2})\.UTF-8",
        expected="C, or a locale with UTF-8, such as en_US.UTF-8",
    )
    extensions: tuple[str, ...] = option(
        (),
        "an extension that the superuser creates in each database, before migrations run, such as"
        " pg_stat_statements",
        flag="extension",
        in_place=True,
        pattern=r"[a-z0-9_][a-z0-9_-]{0,62}",
        expected="the name of an extension, such as pg_trgm",
    )
    init: str = option(
        "",
        "SQL, or a file *.sql, that the owner of the first database runs when the server is created",
        in_place=True,
        valid=lambda text: limits.is_utf8(text) and "\0" not in text,
        expected="text in UTF-8",
    )
    container_logins: tuple[tuple[str, str], ...] = option(
        (),
        "USER=SECRET, or USER=none without a password: a login that works only from the cluster's containers,"
        " and may create databases",
        flag="container_login",
        in_place=True,
    )

    @property
    def ip(self) -> str:
        """The address that follows its primary, without the length of its prefix; empty if it has none."""
        return "" if self.address == NO_ADDRESS else self.address.partition("/")[0]

    @property
    def endpoint(self) -> tuple[str, int]:
        """The host and the port at which services reach its primary."""
        # The prime keeps 5432 and 15432 apart.
        return (self.ip, self.port) if self.ip else ("127.0.0.1", 10000 + self.port % 9973)

    @property
    def default_database(self) -> str:
        """The database that it gets if none is named: its id, unless PostgreSQL uses that name itself."""
        return self.id if is_name(self.id) else "app"

    @property
    def logins(self) -> tuple[str, ...]:
        """All roles that may log in."""
        return tuple(dict.fromkeys((*self.databases, *self.roles, *self.container_roles)))

    @property
    def container_roles(self) -> tuple[str, ...]:
        """The roles behind its container logins."""
        return tuple(dict.fromkeys(role_of(user) for user, _ in self.container_logins))

    @property
    def login_secrets(self) -> list[str]:
        """The names of the secrets with the passwords of its container logins."""
        return [secret for _, secret in self.container_logins if secret != NO_PASSWORD]


DATABASE_OPTIONS: Final = tuple(declared(Database))


def role_of(user: str) -> str:
    """The role that a container gets for the user of a container login."""
    return STAND_IN if user == SUPERUSER else user


def is_script_path(init: str) -> bool:
    """Whether a value of `init` names a file."""
    return init.endswith(".sql") and limits.is_line(init)


def majority(size: int) -> int:
    """The smallest majority of that many nodes."""
    return size // 2 + 1


def problems(databases: Sequence[Database], services: Collection[str]) -> Iterator[Problem]:
    """Every problem of a cluster's databases, beside services of those ids."""
    for database in databases:
        others = [each for each in databases if each is not database]
        for problem in value_problems(database, DATABASE_OPTIONS):
            yield replace(problem, subject=database.id)
        for check in (_general(database, others, services), _settings(database), _container_logins(database)):
            yield from (Problem(database.id, field, text) for field, text in check)


def _general(
    database: Database, others: Sequence[Database], services: Collection[str]
) -> Iterator[tuple[str, str]]:
    for predicate in server_id(database.id):
        yield "id", f"its id {predicate}"
    # The state directory has postgresql-ID.json beside postgresql-ID-s3.json and postgresql-ID-restore.json.
    if database.id.endswith(("-s3", "-restore")):
        start, _, ending = database.id.rpartition("-")
        yield "id", f"its id must not end in -{ending}, which this tool uses itself: write {start}_{ending}"
    if database.id in services or database.id in [each.id for each in others]:
        yield "id", "is the id of a service or another database: choose another id"
    if same := [each.id for each in others if each.port == database.port]:
        yield "port", f"{named('port')} {database.port} belongs to {same[0]}: choose another port"


def _settings(database: Database) -> Iterator[tuple[str, str]]:
    """Only their form: a saved specification must open, whatever postgresql/settings.py refuses."""
    for name, value in database.settings:
        if not _SETTING.fullmatch(name) or not limits.is_line(value):
            got = shown(f"{name}={value}")
            yield "setting", f"{named('setting')} must be NAME=VALUE on one line, got {got}"
    for name, text in database.files:
        if not re.fullmatch(r"[A-Za-z0-9_-]{1,60}\.conf", name) or not limits.is_utf8(text) or "\0" in text:
            yield "conf", f"{named('conf')} must contain text files NAME.conf, got {shown(name)}"


def _container_logins(database: Database) -> Iterator[tuple[str, str]]:
    option_name = named("container_login")
    for user, secret in database.container_logins:
        if not _LOGIN.fullmatch(user) or role_of(user) in (*_RESERVED, "none") or user.startswith("pg_"):
            expected = "a name of letters, digits and _ . @ -, which PostgreSQL does not use itself"
            yield "container_login", f"{option_name} expects {expected}, got {shown(user)}"
        # The value is not shown, since it may be the password.
        if secret_names((secret,)):
            expected = f"the name of the secret with the password of {shown(user)}, or {NO_PASSWORD}"
            yield "container_login", f"{option_name} expects {expected}"
