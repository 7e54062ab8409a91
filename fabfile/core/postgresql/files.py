"""The files of a database on a node: PostgreSQL's configuration, and that of its backups."""

import hashlib
import hmac
import io
import tarfile
from base64 import b64encode
from collections.abc import Mapping, Sequence

from ..files import transfer
from ..files.transfer import checksum_line
from ..spec.database import Database
from ..spec.node import Node
from ..templates import render, text
from . import repository, settings

# Text and mode of each file, by its path.
Files = Mapping[str, tuple[str, int]]

REPLICATOR = "replicator"


def files(
    database: Database,
    nodes: Sequence[Node],
    password: str,
    key: tuple[str, str] | None = None,
) -> Files:
    """The files on each of the nodes.

    `password` is that of the replication, `key` the access key of S3 for backups, with its secret.
    """
    folder = f"/etc/postgresql/{database.version}/{database.id}"
    programs, units = "/usr/local/lib/sirikata-cluster", "/etc/systemd/system"
    parameters = settings.parameters(database)
    quoted = {name: value.replace("\\", "\\\\").replace("'", "''") for name, value in parameters.items()}
    configuration = {
        "cluster-includes.conf": settings.includes(database),
        "cluster-settings.conf": "".join(f"{name} = '{value}'\n" for name, value in quoted.items()),
    }
    access = render(
        "postgresql/pg_hba.conf.j2",
        addresses=[f"{each.address}/{128 if ':' in each.address else 32}" for each in nodes],
        clients=database.clients,
    )
    found = {
        **{f"{folder}/conf.d/{name}": (content, 0o644) for name, content in configuration.items()},
        f"{folder}/pg_hba.conf": (access, 0o640),
        f"{folder}/replication.pgpass": (f"*:*:*:{REPLICATOR}:{password}\n", 0o600),
    }
    if database.backup:
        found |= {
            f"{folder}/pgbackrest.conf": (repository.configuration(database, key), 0o600),
            f"{programs}/pgbackrest-archive": (text("postgresql/archive"), 0o755),
            f"{programs}/postgresql-backup": (text("postgresql/backup"), 0o755),
            f"{units}/sirikata-postgresql-backup@.service": (text("postgresql/backup.service"), 0o644),
            f"{units}/sirikata-postgresql-backup@.timer": (text("postgresql/backup.timer"), 0o644),
        }
    return found


def packed(files: Files) -> bytes:
    """The files as a tar, for templates/postgresql/set-up.sh."""
    written = io.BytesIO()
    with tarfile.open(mode="w", fileobj=written, format=tarfile.GNU_FORMAT) as tar:
        for path, (content, mode) in files.items():
            transfer.add(tar, path.removeprefix("/"), content.encode(), mode=mode)
    return written.getvalue()


def digest(files: Files) -> str:
    """The checksum of their checksums, as templates/postgresql/look.sh prints it."""
    sums = {path: hashlib.sha256(content.encode()).hexdigest() for path, (content, _) in files.items()}
    lines = "".join(checksum_line(path, found) for path, found in sums.items())
    return hashlib.sha256(lines.encode()).hexdigest()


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


def statements(database: Database, verifiers: Mapping[str, str]) -> str:
    """The SQL for psql, which runs all of `\\gexec`.  `verifiers`: those of the passwords, by role."""
    lines = []
    for role in (REPLICATOR, *database.logins):
        found = f"select from pg_roles where rolname = '{role}'"
        lines += [
            _unless(found, f'create role "{role}" login'),
            # A password that was changed by hand stays.
            f"select $$alter role \"{role}\" password '{verifiers[role]}'$$ from pg_authid"
            f" where rolname = '{role}' and rolpassword is null\\gexec",
        ]
        if role == REPLICATOR:
            # By it copies are made, followed and rewound.  A restored one may have another password.
            lines += [
                f"alter role {REPLICATOR} replication password '{verifiers[REPLICATOR]}';",
                f"grant pg_checkpoint to {REPLICATOR};",
                *(f"grant execute on function pg_catalog.{each} to {REPLICATOR};" for each in _REWIND),
            ]
    for name in database.databases:
        found = f"select from pg_database where datname = '{name}'"
        lines.append(_unless(found, f'create database "{name}" owner "{name}"'))
    return "\n".join([*lines, ""])


def _unless(found: str, statement: str) -> str:
    return f"select $${statement}$$ where not exists ({found})\\gexec"
