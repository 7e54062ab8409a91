"""Load one database from the backups into a running primary, as a dump of a scratch server.

The database is filled under the name UNFINISHED, which no application may enter, and gets its own name in
one transaction.  So nobody ever finds a part of it.
"""

import json
import shutil
from collections.abc import Mapping
from typing import Any

from ..shared.messages import COPY_RESERVE, CopyOrder, Target
from . import loading, restore
from .repository import Repository
from .server import Failure, Server, identifier, literal

UNFINISHED = "sirikata_unfinished_copy"
_REPLACED = "sirikata_replaced_by_copy"
_MIB = 1 << 20
_RENAME_ATTEMPTS = 3
# The scratch server need not survive a crash, and its replayed WAL takes the room of the live servers.
_DISPOSABLE = {"fsync": "off", "max_wal_size": "256MB"}

_DATABASES = """select json_object_agg(datname,
  json_build_object('owner', pg_get_userbyid(datdba), 'size', pg_database_size(oid)))
from pg_database where not datistemplate"""
# `set from current` spares us the quoting rules of lists such as search_path.
_INHERIT = """do $inherit$ declare entry record; begin
  for entry in select grantee, privilege_type from pg_database,
      aclexplode(coalesce(datacl, acldefault('d', datdba))) where datname = {name} loop
    execute format('grant %s on database {copy} to %s', entry.privilege_type,
      case entry.grantee when 0 then 'public' else entry.grantee::regrole::text end);
  end loop;
  for entry in select setrole, split_part(line, '=', 1) as name, substr(line, strpos(line, '=') + 1) as value
      from pg_db_role_setting join pg_database on oid = setdatabase, unnest(setconfig) line
      where datname = {name} loop
    perform set_config(entry.name, entry.value, true);
    execute format('alter %s database {copy} set %s from current',
      case entry.setrole when 0 then '' else format('role %s in', entry.setrole::regrole) end, entry.name);
    execute format('reset %s', entry.name);
  end loop;
end $inherit$"""


def _describe(server: Server, name: str) -> dict[str, Any]:
    """The row of a database in pg_database, with the name of its encoding; empty if there is none."""
    row = "to_jsonb(pg_database) || jsonb_build_object('encoding', pg_encoding_to_char(encoding))"
    answer = server.query(f"select {row} from pg_database where datname = {literal(name)}")
    return dict(json.loads(answer or "{}"))


def databases(server: Server) -> Any:
    """The `owner` and the `size` of each database, by its name."""
    return json.loads(server.query(_DATABASES))


def size(server: Server, name: str) -> int:
    """The bytes of a database."""
    return int(server.query(f"select pg_database_size({literal(name)})"))


def discard(live: Server) -> None:
    """Drop what an interrupted copy has left on a primary."""
    for name in (UNFINISHED, _REPLACED):
        live.query(f"drop database if exists {name} with (force)")
    live.query(f"drop role if exists {loading.LOADER}")


def fill(
    repository: Repository,
    target: Target,
    settings: Mapping[str, str],
    live: Server,
    order: CopyOrder,
) -> str:
    """Load a database, as it was at the target, into UNFINISHED.  Raises Failure.

    Returns the time of the last commit that was replayed, in ISO 8601; empty if there was none.
    """
    source = order.source

    def extract(restored: Server) -> str:
        original = _describe(restored, source)
        if not original:
            names = restored.query(
                "select string_agg(datname, ', ') from pg_database where not datistemplate"
            )
            raise Failure(f"{restored.id} had no database {source} at that time, only {names}")
        _require_room(
            size(restored, source), {"this node": shutil.disk_usage(live.data).free, **order.standby_room}
        )

        password = loading.create_loader(live)
        _create(live, like=_describe(live, order.name) or original)
        loading.load(restored, source, live, UNFINISHED, owner=order.owner, password=password)
        return restored.query("select to_json(pg_last_xact_replay_timestamp())").strip('"')

    last_commit = restore.examine(repository, target, {**settings, **_DISPOSABLE}, extract)
    live.query("analyze", UNFINISHED)
    return last_commit


def _require_room(database_size: int, room: Mapping[str, int]) -> None:
    needed = database_size + COPY_RESERVE
    for node, free in room.items():
        if free < needed:
            raise Failure(f"the copy needs {needed // _MIB} MiB on {node}, and {free // _MIB} MiB are free")


def _create(live: Server, like: Mapping[str, Any]) -> None:
    """Create UNFINISHED with the encoding and the locale of another database."""
    options = {"encoding": like["encoding"], "lc_collate": like["datcollate"], "lc_ctype": like["datctype"]}
    if provider := {"i": "icu", "b": "builtin"}.get(like["datlocprovider"]):
        # PostgreSQL 17 has renamed the column.
        locale = like.get("datlocale") or like["daticulocale"]
        options |= {"locale_provider": provider, f"{provider}_locale": locale}
    clauses = " ".join(f"{option} {literal(value)}" for option, value in options.items())
    live.query(f"create database {UNFINISHED} owner {loading.LOADER} template template0 {clauses}")
    live.query(f"revoke all on database {UNFINISHED} from public")


def publish(live: Server, name: str, *, replaces: bool) -> None:
    """Give UNFINISHED its name.  Raises Failure if that is taken, unless it `replaces` that database.

    It then inherits that database's settings and who may connect.  Otherwise only its owner may.
    """
    former = _describe(live, name) if replaces else {}
    statements = [
        f"alter database {UNFINISHED} connection limit {former.get('datconnlimit', -1)}",
        f"alter database {UNFINISHED} rename to {identifier(name)}",
    ]
    if former:
        live.query(_INHERIT.format(name=literal(name), copy=UNFINISHED))
        statements[:0] = [
            f"select pg_terminate_backend(pid) from pg_stat_activity where datname = {literal(name)}",
            f"alter database {identifier(name)} rename to {_REPLACED}",
        ]
    # A client may connect between the end of the sessions and the lock that the renaming takes.
    for attempts_left in reversed(range(_RENAME_ATTEMPTS)):
        try:
            live.query("; ".join(statements))
            break
        except Failure:
            # Only an attempt that has certainly been rolled back may be repeated.
            if not (former and attempts_left and _describe(live, UNFINISHED)):
                raise
    discard(live)
