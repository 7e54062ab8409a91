"""The public hosted zones of Amazon Route 53."""

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from .provider import TIMEOUT, Account, DnsError, Record, closest, of_type, plain, types_of

_URL = "https://route53.amazonaws.com"


@contextmanager
def _explaining() -> Iterator[None]:
    try:
        yield
    except (BotoCoreError, ClientError) as error:
        raise DnsError(f"a request to Route 53 has failed: {error}") from error


def _records(record_set: dict[str, Any]) -> list[Record]:
    values = [plain(record["Value"]) for record in record_set.get("ResourceRecords", ())]
    if "AliasTarget" in record_set:
        values = [f"alias of {plain(record_set['AliasTarget']['DNSName'])}"]
    if "SetIdentifier" in record_set:
        values = [f"{value} with a routing policy" for value in values]
    return [Record(record_set["Type"], value, record_set.get("TTL"), record_set) for value in values]


class Route53:
    def __init__(self, account: Account) -> None:
        key_id, _, secret = account.token.partition(":")
        if not (key_id and secret):
            raise DnsError("the token must have the form ACCESS_KEY_ID:SECRET_ACCESS_KEY")
        config = Config(connect_timeout=TIMEOUT, read_timeout=TIMEOUT, retries={"max_attempts": 2})
        with _explaining():
            session: Any = boto3.Session(key_id, secret, region_name="us-east-1")
            self._client = session.client("route53", endpoint_url=account.server or _URL, config=config)
        self._ids: dict[str, list[str]] = {}

    def zone_of(self, name: str) -> str:
        self._ids = self._ids or self._public_zones()
        zone = closest(name, self._ids)
        if zone and len(self._ids[zone]) > 1:
            raise DnsError(f"Route 53 has several public zones named {zone}")
        return zone

    def _public_zones(self) -> dict[str, list[str]]:
        ids: dict[str, list[str]] = {}
        with _explaining():
            for zone in self._client.get_paginator("list_hosted_zones").paginate().search("HostedZones"):
                if not zone.get("Config", {}).get("PrivateZone"):
                    ids.setdefault(plain(zone["Name"]), []).append(zone["Id"])
        return ids

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        with _explaining():
            page = self._client.list_resource_record_sets(
                HostedZoneId=self._ids[zone][0], StartRecordName=_escaped(name)
            )
        records = []
        for record_set in page["ResourceRecordSets"]:
            if _escaped(plain(record_set["Name"])) == _escaped(name) and record_set["Type"] in types:
                records += _records(record_set)
        return records

    def replace(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """A batch is atomic, and fails if a set that it deletes has changed meanwhile."""
        changes = []
        for record in old:
            deletion = {"Action": "DELETE", "ResourceRecordSet": record.original}
            if deletion not in changes:
                changes.append(deletion)
        for record_type in types_of(new):
            values = [{"Value": record.text} for record in of_type(new, record_type)]
            created = {
                "Name": _escaped(name),
                "Type": record_type,
                "TTL": new[0].ttl,
                "ResourceRecords": values,
            }
            changes.append({"Action": "CREATE", "ResourceRecordSet": created})
        with _explaining():
            self._client.change_resource_record_sets(
                HostedZoneId=self._ids[zone][0], ChangeBatch={"Changes": changes}
            )


def _escaped(name: str) -> str:
    """A name as Route 53 lists it."""
    return name.replace("*", r"\052") + "."
