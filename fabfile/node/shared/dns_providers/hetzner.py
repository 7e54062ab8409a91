"""The zones in Hetzner's Cloud API, version 1."""

import time
from collections import deque
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from .provider import Account, DnsError, Record, Unpublished, closest, plain, relative
from .rest import StepwiseProvider

_ACTION_TIMEOUT = 120  # seconds


@dataclass(frozen=True)
class _Action:
    id: int
    name: str
    deadline: float


class Hetzner(StepwiseProvider):
    """A change starts an action, which can take 20 seconds.  No other change waits for that."""

    title = "Hetzner"
    origin = "https://api.hetzner.cloud"
    prefix = "/v1"
    lag = 30

    def __init__(self, account: Account, patience: float) -> None:
        super().__init__(account, patience)
        self._running: deque[_Action] = deque()

    @cached_property
    def _default_ttls(self) -> dict[str, int]:
        """By zone.  The records of a secondary zone cannot be changed."""
        zones = self.listing("/zones", "zones")
        return {zone["name"]: zone["ttl"] for zone in zones if zone["mode"] == "primary"}

    def is_busy(self, failure: Any) -> bool:
        return failure["error"]["code"] in ("conflict", "locked")

    def has_next_page(self, page: Any) -> bool:
        return bool(page["meta"]["pagination"]["next_page"])

    def zone_of(self, name: str) -> str:
        return closest(name, self._default_ttls)

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        records = []
        for rrset in self.listing(f"/zones/{zone}/rrsets", "rrsets", name=relative(name, zone)):
            if rrset["name"] != relative(name, zone) or rrset["type"] not in types:
                continue
            ttl = rrset["ttl"] or self._default_ttls[zone]
            for item in rrset["records"]:
                text = item["value"]
                if rrset["type"] in ("CNAME", "NS") and not text.endswith("."):
                    text = f"{text}.{zone}".removeprefix("@.")
                records.append(Record(rrset["type"], plain(text), ttl, item))
        return records

    def put(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        path = f"/zones/{zone}/rrsets/{relative(name, zone)}/{(new or old)[0].type}/actions"
        # A record that stays keeps its comment.
        listed = {record: record.original for record in old}
        records = [listed.get(record, {"value": record.text}) for record in new]
        if not new:
            self._start(name, f"{path}/remove_records", {"records": list(listed.values())})
        elif not old:
            self._start(name, f"{path}/add_records", {"ttl": new[0].ttl, "records": records})
        else:
            if set(old) != set(new):
                self._start(name, f"{path}/set_records", {"records": records})
            if old[0].ttl != new[0].ttl:
                self._start(name, f"{path}/change_ttl", {"ttl": new[0].ttl})

    def _start(self, name: str, path: str, body: object) -> None:
        action = self.request("POST", path, body)["action"]
        self._running.append(_Action(action["id"], name, time.monotonic() + _ACTION_TIMEOUT))

    def is_publishing(self) -> bool:
        """Each look counts as a request, so only the oldest action is asked while it runs."""
        while self._running:
            action = self._running.popleft()
            try:
                if self._runs(action):
                    self._running.appendleft(action)
                    return True
            except DnsError as error:
                text = f"Hetzner has not confirmed the change of {action.name}: {error}"
                raise Unpublished(text, action.name) from error
        return False

    def _runs(self, action: _Action) -> bool:
        state = self.request("GET", f"/zones/actions/{action.id}")["action"]
        if state["status"] == "error":
            raise DnsError(state["error"]["message"])
        if state["status"] == "running" and time.monotonic() > action.deadline:
            raise DnsError("it takes too long")
        return bool(state["status"] == "running")
