"""DigitalOcean's API, version 2."""

from collections.abc import Collection, Sequence
from functools import cached_property
from typing import Any

from .provider import Record, closest, plain, relative
from .rest import StepwiseProvider


class DigitalOcean(StepwiseProvider):
    title = "DigitalOcean"
    origin = "https://api.digitalocean.com"
    prefix = "/v2"
    lag = 30

    @cached_property
    def _zones(self) -> list[str]:
        return [domain["name"] for domain in self.listing("/domains", "domains")]

    def has_next_page(self, page: Any) -> bool:
        return "next" in page.get("links", {}).get("pages", {})

    def zone_of(self, name: str) -> str:
        return closest(name, self._zones)

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        records = []
        # The filter takes the absolute name, but the records have relative ones.
        for item in self.listing(f"/domains/{zone}/records", "domain_records", name=name):
            if item["name"] == relative(name, zone) and item["type"] in types:
                value = zone if item["data"] == "@" else plain(item["data"])
                records.append(Record(item["type"], value, item["ttl"], item))
        return records

    def put(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        for record in new:
            if record not in old:
                data = record.text.strip('"')
                body = {"type": record.type, "name": relative(name, zone), "data": data, "ttl": record.ttl}
                self.request("POST", f"/domains/{zone}/records", body)
        for record in old:
            path = f"/domains/{zone}/records/{record.original['id']}"
            if record not in new:
                self.request("DELETE", path)
            elif record.ttl != new[0].ttl:
                self.request("PATCH", path, {"type": record.type, "ttl": new[0].ttl})
