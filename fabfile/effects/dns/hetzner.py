"""The zones in Hetzner's Cloud API, version 1."""

import time
from collections.abc import Collection, Sequence
from functools import cached_property
from typing import Any

from .provider import DnsError, Record, closest, of_type, plain, relative, types_of
from .rest import RestProvider

_ACTION_TIMEOUT = 60  # seconds
_POLL = 1


class Hetzner(RestProvider):
    title = "Hetzner"
    origin = "https://api.hetzner.cloud"
    prefix = "/v1"

    @cached_property
    def _zones(self) -> list[str]:
        return [zone["name"] for zone in self.listing("/zones", "zones")]

    def has_next_page(self, page: Any) -> bool:
        return bool(page["meta"]["pagination"]["next_page"])

    def zone_of(self, name: str) -> str:
        return closest(name, self._zones)

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        records = []
        for rrset in self.listing(f"/zones/{zone}/rrsets", "rrsets", name=relative(name, zone)):
            if rrset["name"] != relative(name, zone) or rrset["type"] not in types:
                continue
            for item in rrset["records"]:
                text = item["value"]
                if rrset["type"] == "CNAME" and not text.endswith("."):
                    text = f"{text}.{zone}".removeprefix("@.")
                # Without a TTL, it has the zone's default.
                records.append(Record(rrset["type"], plain(text), rrset["ttl"] or 0, item))
        return records

    def add(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        for record_type in types_of(new):
            ttl = new[0].ttl or None
            # An addition must state the TTL that its set has.
            if any(record.ttl != ttl for record in of_type(old, record_type)):
                self._act(zone, name, record_type, "change_ttl", {"ttl": ttl})
            missing = [{"value": record.text} for record in of_type(new, record_type) if record not in old]
            if missing:
                self._act(zone, name, record_type, "add_records", {"ttl": ttl, "records": missing})

    def delete(self, zone: str, name: str, record: Record) -> None:
        self._act(zone, name, record.type, "remove_records", {"records": [record.original]})

    def _act(self, zone: str, name: str, record_type: str, command: str, body: object) -> None:
        """Start an action on a record set, and wait for its end."""
        path = f"/zones/{zone}/rrsets/{relative(name, zone)}/{record_type}/actions/{command}"
        action = self.request("POST", path, body)["action"]
        deadline = time.monotonic() + _ACTION_TIMEOUT
        while action["status"] == "running" and time.monotonic() < deadline:
            time.sleep(_POLL)
            action = self.request("GET", f"/zones/actions/{action['id']}")["action"]
        if action["status"] != "success":
            reason = action["error"]["message"] if action["error"] else "it takes too long"
            raise DnsError(f"Hetzner has not changed {name}: {reason}")
