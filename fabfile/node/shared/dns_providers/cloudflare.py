"""Cloudflare's API, version 4."""

from collections.abc import Collection, Sequence
from functools import cached_property
from typing import Any

from .provider import DnsError, Record, closest, plain
from .rest import RestProvider

# The value of the field `ttl` for "Auto", and the seconds that it means without the proxy.
_AUTOMATIC = 1
_AUTOMATIC_SECONDS = 300
# The states in which a zone is served or is about to be, the best first.  One that has `moved` is not.
_STATES = ("active", "pending", "initializing")


def _ttl(item: dict[str, Any]) -> int | None:
    if item.get("proxied"):
        return None
    return _AUTOMATIC_SECONDS if item["ttl"] == _AUTOMATIC else int(item["ttl"])


def _in_ascii(name: str) -> str:
    """The API lists international names in Unicode.  Python's codec `idna` would turn ß into ss: RFC 5891."""
    labels = name.split(".")
    return ".".join(
        label if label.isascii() else f"xn--{label.encode('punycode').decode()}" for label in labels
    )


class Cloudflare(RestProvider):
    title = "Cloudflare"
    origin = "https://api.cloudflare.com"
    prefix = "/client/v4"
    lag = 10

    @cached_property
    def _zones(self) -> list[dict[str, Any]]:
        zones = [zone for zone in self.listing("/zones", "result") if zone["status"] in _STATES]
        return [zone | {"name": _in_ascii(zone["name"])} for zone in zones]

    def _zone(self, name: str) -> dict[str, Any]:
        """A token may reach several accounts, each with a zone of that name."""
        namesakes = [zone for zone in self._zones if zone["name"] == name]
        best = min((zone["status"] for zone in namesakes), key=_STATES.index)
        first, *others = [zone for zone in namesakes if zone["status"] == best]
        if others:
            raise DnsError(f"Cloudflare has several {best} zones named {name}. Limit the token to one")
        return first

    def has_next_page(self, page: Any) -> bool:
        return bool(page["result_info"]["page"] < page["result_info"]["total_pages"])

    def zone_of(self, name: str) -> str:
        return closest(name, [zone["name"] for zone in self._zones])

    def name_servers(self, zone: str) -> list[str]:
        return list(self._zone(zone).get("name_servers", ()))

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        records = []
        for item in self.listing(f"/zones/{self._zone(zone)['id']}/dns_records", "result", name=name):
            if _in_ascii(item["name"]) == name and item["type"] in types:
                records.append(Record(item["type"], plain(item["content"]), _ttl(item), item))
        return records

    def replace(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """A batch is one transaction, which begins with its deletions."""
        # A name stays behind Cloudflare's proxy if the user has put it there.
        is_proxied = any(record.ttl is None for record in (*old, *new))

        def fields(record: Record) -> dict[str, Any]:
            return {
                "type": record.type,
                "name": name,
                "content": record.text.removesuffix("."),
                "ttl": _AUTOMATIC if is_proxied else new[0].ttl,
                "proxied": is_proxied,
            }

        outdated = [record for record in old if record in new and record.ttl not in (None, new[0].ttl)]
        batch = {
            "deletes": [{"id": record.original["id"]} for record in old if record not in new],
            "patches": [{"id": record.original["id"], **fields(record)} for record in outdated],
            "posts": [fields(record) for record in new if record not in old],
        }
        changes = {key: items for key, items in batch.items() if items}
        self.request("POST", f"/zones/{self._zone(zone)['id']}/dns_records/batch", changes)
