#!/usr/bin/python3
"""Starts Debian's Patroni without its ways to lose acknowledged writes, or to block them.

No setting closes them, so methods are replaced.  They keep one rule: only a server that etcd's key /sync
names becomes the leader.  "PostgreSQL" in docs/design/decisions.md lists every write to these keys, and its
guard.
"""

import json
import logging
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

from patroni.__main__ import main
from patroni.dcs.etcd3 import Etcd3, Etcd3Client, Etcd3Error, base64_decode, base64_encode
from patroni.ha import Ha
from patroni.postgresql.config import ConfigHandler, ConfigWriter
from patroni.postgresql.sync import SyncHandler
from patroni.version import __version__

Json = dict[str, Any]

SETTING = "synchronous_standby_names"

logger = logging.getLogger("patroni.ha")
# Patroni's own methods, by name.
originals: dict[str, Callable[..., Any]] = {}


def request(dcs: Etcd3, method: Callable[..., Any], *arguments: object) -> Any:
    """Call etcd, with Patroni's retries.  Raises Etcd3Error, on which a primary tries its failsafe mode."""
    try:
        return dcs.retry(method, *arguments)
    except Exception as error:
        raise Etcd3Error(f"etcd has not answered: {error!r}") from error


def put_if(dcs: Etcd3, conditions: list[Json], pair: Json) -> str:
    """Write a key in one transaction with its conditions.  Returns its revision; empty if one was false."""
    transaction = {"compare": conditions, "success": [{"request_put": pair}]}
    response = request(dcs, dcs._client.call_rpc, "/kv/txn", transaction)
    if not response.get("succeeded"):
        dcs._client._restart_watcher()  # Patroni has decided from an outdated cache
        return ""
    return str(response["header"]["revision"])


def has_revision(key: str, revision: object) -> Json:
    """The condition that a key is unchanged since that revision; 0: that it does not exist."""
    return {"key": base64_encode(key), "target": "MOD", "mod_revision": revision}


def is_leader(dcs: Etcd3) -> Json:
    """The condition that the leader key exists, and names this node."""
    return {"key": base64_encode(dcs.leader_path), "target": "VALUE", "value": base64_encode(dcs._name)}


def leader_key(dcs: Etcd3) -> Json:
    return {"key": base64_encode(dcs.leader_path), "value": base64_encode(dcs._name), "lease": dcs._lease}


def refresh_lease(dcs: Etcd3) -> None:
    """Renew this node's lease, or get a new one if it has expired."""
    force = True
    request(dcs, dcs._do_refresh_lease, force)


def renew_leader_key(dcs: Etcd3, *_: object) -> bool:
    """Keep the leader key if it still names this node.

    After a pause, Patroni's cache may name this node although another has led since.  Patroni 3.0 then
    overwrites the key, and 4.0 creates it if it is free.
    """
    refresh_lease(dcs)
    cached = dcs.cluster
    if cached and cached.leader and cached.leader.session == dcs._lease:
        return True  # the key lives as long as its lease
    return bool(put_if(dcs, [is_leader(dcs)], leader_key(dcs)))


def take_leader_key(dcs: Etcd3) -> bool:
    """Create the leader key if it is free, and /sync names this node.

    Patroni looks only at its cache, and exempts a server that still runs as a primary.
    """
    refresh_lease(dcs)
    response = request(dcs, dcs._client.call_rpc, "/kv/range", {"key": base64_encode(dcs.sync_path)})
    # Only `patronictl edit-config` can remove the key, by ending the synchronous mode.
    revision = 0
    for pair in response.get("kvs", ()):
        sync = json.loads(base64_decode(pair["value"]))
        standbys = (sync.get("sync_standby") or "").split(",")
        if dcs._name != sync.get("leader") and dcs._name not in standbys:
            logger.warning("not taking the leader key: this server may lack acknowledged writes")
            return False
        revision = pair["mod_revision"]

    conditions = [has_revision(dcs.leader_path, 0), has_revision(dcs.sync_path, revision)]
    return bool(put_if(dcs, conditions, leader_key(dcs)))


def write_sync_key(dcs: Etcd3, value: str, revision: object = None) -> str | bool:
    """Write /sync while this node has the leader key, which it may have lost since Patroni's last look.

    Returns the new revision, or False.
    """
    conditions = [is_leader(dcs)]
    if revision is not None:
        conditions.append(has_revision(dcs.sync_path, revision))
    pair = {"key": base64_encode(dcs.sync_path), "value": base64_encode(value)}
    try:
        return put_if(dcs, conditions, pair) or False
    except Etcd3Error as error:
        logger.error("the key /sync cannot be written: %s", error)
        return False


def call_with_majority(client: Etcd3Client, method: str, fields: Json, retry: object = None) -> Any:
    """Read only what a majority of etcd confirms.

    A member that wakes from a pause still names the former primary, which its successor would then follow.
    """
    fields.pop("serializable", None)
    return originals["call_rpc"](client, method, fields, retry)


def accept_failsafe_of_last_primary(ha: Ha, data: Json) -> Any:
    """Answer a primary that has lost etcd; a text refuses it.  Patroni would follow any server that asks."""
    last_primary = ha.cluster and ha.cluster.sync and ha.cluster.sync.leader
    if last_primary and last_primary != data["name"]:
        return f"{last_primary} has been the primary since"
    return originals["update_failsafe"](ha, data)


def write_param_without_wildcard(writer: ConfigWriter, name: str, value: object) -> None:
    """Without a synchronous standby, Patroni sets SETTING to `*`.

    Then anything that streams confirms commits: a base backup, a logical subscriber, or a diverged server.
    """
    if name == SETTING and value == "*":
        value = "nobody"
    originals["write_param"](writer, name, value)


def await_only_listed_standbys(ha: Ha) -> None:
    """Stop waiting for a standby that was lost on its way to becoming synchronous.

    1. Patroni adds a standby to SETTING, and lists it in /sync once it has caught up.
    2. The standby is lost before that, so the remaining ones are again those that /sync lists.
    3. Patroni 3.0 sees nothing to change, and every commit waits for the lost standby.
    """
    sync = ha.cluster.sync
    handler = ha.state_handler.sync_handler
    if ha.is_synchronous_mode() and not sync.is_empty:
        config = ha.patroni.config
        limits = (config["synchronous_node_count"], config["maximum_lag_on_syncnode"])
        present, _ = handler.current_state(ha.cluster, *limits)
        awaited = set(handler._ssn_data["members"])
        listed = set(sync.members)
        awaits_others = listed < awaited
        if listed and set(present) == listed and awaits_others:
            # The write fails if the cached key is outdated, and the present one lists that standby.
            if ha.dcs.write_sync_state(ha.state_handler.name, present, index=sync.index):
                logger.info("commits no longer wait for %s", ", ".join(awaited.difference(present)))
                handler.set_synchronous_standby_names(present)
            return
    originals["process_sync_replication"](ha)


REPLACEMENTS: list[tuple[type, str, Callable[..., Any]]] = [
    (Etcd3, "_update_leader", renew_leader_key),
    (Etcd3, "attempt_to_acquire_leader", take_leader_key),
    (Etcd3, "set_sync_state_value", write_sync_key),
    (Etcd3Client, "call_rpc", call_with_majority),
    (Ha, "update_failsafe", accept_failsafe_of_last_primary),
    (ConfigWriter, "write_param", write_param_without_wildcard),
]
if __version__.startswith("3."):
    REPLACEMENTS.append((Ha, "process_sync_replication", await_only_listed_standbys))


def refuse(reason: str) -> None:
    """Exit: no server is better than one that loses acknowledged writes."""
    sys.exit(
        f"FATAL: Patroni {__version__} {reason}, so it is not started. Install the version of Debian's"
        " release, or upgrade sirikata-cluster"
    )


def replace_methods() -> None:
    for owner, name, replacement in REPLACEMENTS:
        if name not in vars(owner):
            refuse(f"may let a former primary lead again (it has no {owner.__name__}.{name})")
        originals[name] = getattr(owner, name)
        setattr(owner, name, replacement)


def lines_without_standby() -> list[str]:
    """The lines about SETTING that Patroni's own code writes without a standby, for an imaginary server."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        server = MagicMock(data_dir=folder, scope="check", state="stopped", major_version=150000)
        server.configure_mock(name="check", available_gucs={SETTING})
        settings = {"listen": "localhost", "custom_conf": "none", "pgpass": f"{folder}/pgpass"}
        server.config = ConfigHandler(server, {**settings, "parameters": {}, "authentication": {}})
        server.configure_mock(state="running", server_version=150000)
        SyncHandler(server).set_synchronous_standby_names(["*"])
        lines = Path(folder, "postgresql.conf").read_text().splitlines()
        return [line for line in lines if line.startswith(SETTING)]


def require_no_wildcard() -> None:
    """Another version may write its configuration without the replaced method."""
    try:
        lines = lines_without_standby()
    except Exception as error:  # noqa: BLE001 - whatever that version does differently
        lines = [repr(error)]
    if lines != [f"{SETTING} = 'nobody'"]:
        refuse(f"may let any connection confirm commits ({'; '.join(lines)})")


def is_news(record: logging.LogRecord) -> bool:
    """Patroni logs two lines each second while nothing happens."""
    return not record.getMessage().startswith(("no action.", "Lock owner:"))


if __name__ == "__main__":
    replace_methods()
    require_no_wildcard()
    for logger_name in ("patroni.ha", "patroni.__main__"):
        logging.getLogger(logger_name).addFilter(is_news)
    main()
