"""A client of the cluster's etcd, by its JSON gateway: "Why gRPC gateway" in etcd's manual."""

import base64
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

from . import https

NAMESPACE = "/sirikata/"
_TIMEOUT = 3  # seconds for one member


@dataclass(frozen=True)
class Entry:
    """The value of a key, and the id of the lease with which it expires; empty: it does not."""

    value: str
    lease: str = ""


def endpoints() -> list[str]:
    """HOST:PORT of each member, this node first if it is one."""
    return (https.FOLDER / "endpoints").read_text().split()


def call(
    method: str, body: Mapping[str, object], members: Sequence[str] = (), *, timeout: float = _TIMEOUT
) -> Any:
    """The response of the first member that can answer.  Raises Unavailable."""
    reasons = []
    for address in members or endpoints():
        try:
            status, text = https.request(address, "POST", f"/v3/{method}", body, timeout=timeout)
        except https.Unavailable as error:
            reasons.append(str(error))
            continue
        # A lease or a member that was to be removed may be gone already.
        if status in (HTTPStatus.OK, HTTPStatus.NOT_FOUND):
            return json.loads(text) if status == HTTPStatus.OK else {}
        reasons.append(f"{address}: {_message(text)}")
    raise https.Unavailable(f"etcd: {'; '.join(reasons)}")


def _message(response: str) -> str:
    try:
        return str(json.loads(response)["message"])
    except (ValueError, KeyError):
        return response.strip()


def read(prefix: str, members: Sequence[str] = (), *, stale: bool = False) -> dict[str, Entry]:
    """The keys with a prefix, without it.  Unless `stale`, a majority must confirm the member's state."""
    entries = {}
    for pair in call("kv/range", _range(prefix) | {"serializable": stale}, members).get("kvs", ()):
        key = _decode(pair["key"]).removeprefix(NAMESPACE + prefix)
        entries[key] = Entry(_decode(pair.get("value", "")), pair.get("lease", ""))
    return entries


def put(key: str, value: object) -> dict[str, object]:
    """The operation that sets a key to a value as JSON."""
    return {"request_put": {"key": _encode(NAMESPACE + key), "value": _encode(json.dumps(value))}}


def delete(prefix: str) -> dict[str, object]:
    """The operation that deletes the keys with a prefix."""
    return {"request_delete_range": _range(prefix)}


def commit(*operations: Mapping[str, object], unless: str = "") -> bool:
    """Do the operations as one transaction, `unless` that key exists.  Returns whether they were done."""
    absent = {"key": _encode(NAMESPACE + unless), "target": "CREATE", "create_revision": 0}
    response = call("kv/txn", {"compare": [absent] if unless else [], "success": operations})
    return bool(response.get("succeeded"))


def refusal(member: str) -> str:
    """Why a member refuses writes; empty if it takes them.  Raises Unavailable if it does not answer.

    The transaction is checked and replicated like any write, but its condition never holds.
    """
    never = {"key": _encode(NAMESPACE), "target": "CREATE", "create_revision": -1}
    transaction = {"compare": [never], "success": [put("", None)]}
    status, text = https.request(member, "POST", "/v3/kv/txn", transaction, timeout=_TIMEOUT)
    return "" if status == HTTPStatus.OK else _message(text)


def _range(prefix: str) -> dict[str, object]:
    return {"key": _encode(NAMESPACE + prefix), "range_end": _encode(f"{NAMESPACE}{prefix}\x7f")}


def _encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _decode(text: str) -> str:
    return base64.b64decode(text).decode()
