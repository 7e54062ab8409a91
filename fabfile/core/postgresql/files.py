"""The files of a database on a node: PostgreSQL's configuration, and that of its backups."""

import hashlib
import hmac
from base64 import b64encode
from collections.abc import Mapping, Sequence
from ipaddress import ip_network

from ..files.contents import Files
from ..spec.database import LOCALE, Database
from ..spec.node import Node
from ..templates import render
from . import settings

REPLICATOR = "replicator"
MOST_WAL = 4096  # MiB: see Server.wal_limit in patroni.py


def files(database: Database, nodes: Sequence[Node], subnets: Sequence[str], password: str) -> Files:
    """The settings and access rules on each of the nodes.  `password` is that of the replication."""
    folder = f"/etc/postgresql/{database.version}/{database.id}"
    if not database.ip:  # its services come through the proxy, and the nodes' neighbours may be strangers
        subnets = ()
    access = render(
        "postgresql/pg_hba.conf.j2",
        is_proxied=not database.ip,
        container_roles=database.container_roles,
        addresses=[f"{node.address}/{128 if ':' in node.address else 32}" for node in nodes],
        clients=[*subnets, *(str(ip_network(client)) for client in database.clients)],
    )
    return {
        f"{folder}/conf.d/cluster-includes.conf": (settings.includes(database), 0o644),
        f"{folder}/conf.d/cluster-settings.conf": (settings.configuration(database), 0o644),
        f"{folder}/pg_hba.conf": (access, 0o640),
        f"{folder}/replication.pgpass": (f"*:*:*:{REPLICATOR}:{password}\n", 0o600),
    }


_SQL_ASCII = 0  # in pg_database.encoding
_ROUNDS = 4096  # PostgreSQL's default, scram_iterations
# What pg_rewind needs on the primary: its manual page, "Notes".
_REWIND = (
    "pg_ls_dir(text, boolean, boolean)",
    "pg_stat_file(text, boolean)",
    "pg_read_binary_file(text)",
    "pg_read_binary_file(text, bigint, bigint, boolean)",
)


def verifier(password: str, salt: bytes) -> str:
    """A password as PostgreSQL stores it, so that no server or log ever sees the password itself.

    It must be ASCII, which SASLprep leaves as it is (RFC 5803; PostgreSQL, "pg_authid").
    """
    salted = hashlib.pbkdf2_hmac("sha256", password.encode("ascii"), salt, _ROUNDS)
    stored = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
    server = hmac.digest(salted, b"Server Key", "sha256")
    salt_text, stored_text, server_text = (b64encode(each).decode() for each in (salt, stored, server))
    return f"SCRAM-SHA-256${_ROUNDS}:{salt_text}${stored_text}:{server_text}"


def statements(database: Database, verifiers: Mapping[str, str], new_names: Sequence[str]) -> str:
    """The SQL for psql, which runs all of `\\gexec`.

    `verifiers`: those of the passwords, by role.  `new_names`: the databases to create if they are absent.
    """
    lines = []
    # A password that was changed by hand stays, but the password of another cluster does not.
    condition = "" if database.restored else " and rolpassword is null"
    for role in (REPLICATOR, *database.logins):
        found = f"select from pg_roles where rolname = '{role}'"
        lines += [
            _unless(found, f'create role "{role}" login'),
            f"select $$alter role \"{role}\" password '{verifiers[role]}'$$ from pg_authid"
            f" where rolname = '{role}'{condition}\\gexec",
        ]
        if role == REPLICATOR:
            # By it copies are made, followed and rewound.  A restored one may have another password.
            lines += [
                f"alter role {REPLICATOR} replication password '{verifiers[REPLICATOR]}';",
                f"grant pg_checkpoint to {REPLICATOR};",
                *(f"grant execute on function pg_catalog.{each} to {REPLICATOR};" for each in _REWIND),
            ]
    for name in new_names:
        found = f"select from pg_database where datname = '{name}'"
        # The templates of a server that an earlier version created are SQL_ASCII.
        utf8 = f" template template0 encoding UTF8 locale '{database.locale or LOCALE}'"
        create = f'create database "{name}" owner "{name}"'
        lines.append(_unless(f"{found} or datname = 'template1' and encoding <> {_SQL_ASCII}", create + utf8))
        lines.append(_unless(found, create))
    return "\n".join([*lines, *_container_privileges(database), ""])


def _container_privileges(database: Database) -> list[str]:
    """The first login takes the place of the image's superuser: it has the rights of all other roles."""
    if not database.container_roles:
        return []
    lines = [f'alter role "{role}" nosuperuser nocreaterole createdb;' for role in database.container_roles]
    first = database.container_roles[0]
    for other in database.logins:
        # A membership cannot be mutual, and every role is a member of itself.
        is_member = f"select where pg_has_role('{other}', '{first}', 'member')"
        lines.append(_unless(is_member, f'grant "{other}" to "{first}"'))
    return lines


def _unless(found: str, statement: str) -> str:
    return f"select $${statement}$$ where not exists ({found})\\gexec"
