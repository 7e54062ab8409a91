"""Cloudflare's API, version 4."""

from collections.abc import Collection, Sequence
from functools import cached_property
from typing import Any

from .provider import Record, closest, plain
from .rest import RestProvider

_AUTOMATIC_TTL = 1


class Cloudflare(RestProvider):
    title = "Cloudflare"
    origin = "https://api.cloudflare.com"
    prefix = "/client/v4"

    @cached_property
    def _paths(self) -> dict[str, str]:
        """The path of the records of each zone."""
        return {zone["name"]: f"/zones/{zone['id']}/dns_records" for zone in self.listing("/zones", "result")}

    def has_next_page(self, page: Any) -> bool:
        return bool(page["result_info"]["page"] < page["result_info"]["total_pages"])

    def zone_of(self, name: str) -> str:
        return closest(name, self._paths)

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        records = []
        for item in self.listing(self._paths[zone], "result", name=name):
            if item["name"] == name and item["type"] in types:
                ttl = None if item.get("proxied") else item["ttl"]
                records.append(Record(item["type"], plain(item["content"]), ttl, item))
        return records

    def add(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        # A name stays behind Cloudflare's proxy if the user has put it there.
        is_proxied = any(record.ttl is None for record in (*old, *new))
        for record in new:
            if record not in old:
                body = {
                    "type": record.type,
                    "name": name,
                    "content": record.text.removesuffix("."),
                    "ttl": _AUTOMATIC_TTL if is_proxied else record.ttl,
                    "proxied": is_proxied,
                }
                self.request("POST", self._paths[zone], body)
        for record in old:
            if record in new and record.ttl not in (None, new[0].ttl):
                self.request("PATCH", f"{self._paths[zone]}/{record.original['id']}", {"ttl": new[0].ttl})

    def delete(self, zone: str, name: str, record: Record) -> None:
        self.request("DELETE", f"{self._paths[zone]}/{record.original['id']}")
