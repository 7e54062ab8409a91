"""The public hosted zones of Amazon Route 53."""

from collections.abc import Callable, Collection, Sequence
from functools import partial
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from .provider import (
    TIMEOUT,
    Account,
    DnsError,
    Provider,
    Record,
    Throttled,
    closest,
    of_type,
    plain,
    types_of,
)

_URL = "https://route53.amazonaws.com"
_BUSY = ("Throttling", "ThrottlingException", "PriorRequestNotComplete")


def _explained(call: Callable[[], Any]) -> Any:
    try:
        return call()
    except (BotoCoreError, ClientError) as error:
        if isinstance(error, ClientError) and error.response.get("Error", {}).get("Code") in _BUSY:
            raise Throttled("Route 53 throttles the requests") from error
        raise DnsError(f"a request to Route 53 has failed: {error}") from error


def _records(record_set: dict[str, Any]) -> list[Record]:
    values = [plain(record["Value"]) for record in record_set.get("ResourceRecords", ())]
    if "AliasTarget" in record_set:
        values = [f"alias of {plain(record_set['AliasTarget']['DNSName'])}"]
    if "SetIdentifier" in record_set:
        values = [f"{value} with a routing policy" for value in values]
    return [Record(record_set["Type"], value, record_set.get("TTL"), record_set) for value in values]


class Route53(Provider):
    lag = 60

    def __init__(self, account: Account, patience: float) -> None:
        super().__init__(patience)
        key_id, _, secret = account.token.partition(":")
        if not (key_id and secret):
            raise DnsError("the token must have the form ACCESS_KEY_ID:SECRET_ACCESS_KEY")
        config = Config(connect_timeout=TIMEOUT, read_timeout=TIMEOUT, retries={"total_max_attempts": 1})
        session: Any = _explained(partial(boto3.Session, key_id, secret, region_name="us-east-1"))
        url = account.server or _URL
        self._client = _explained(partial(session.client, "route53", endpoint_url=url, config=config))
        self._ids: dict[str, list[str]] = {}

    def zone_of(self, name: str) -> str:
        self._ids = self._ids or self._public_zones()
        zone = closest(name, self._ids)
        if zone and len(self._ids[zone]) > 1:
            raise DnsError(f"Route 53 has several public zones named {zone}")
        return zone

    def _call(self, method: Callable[..., Any], **arguments: object) -> Any:
        return self.patiently(lambda: _explained(partial(method, **arguments)))

    def _public_zones(self) -> dict[str, list[str]]:
        ids: dict[str, list[str]] = {}
        position: dict[str, str] = {}
        while True:
            page = self._call(self._client.list_hosted_zones, **position)
            for zone in page["HostedZones"]:
                if not zone.get("Config", {}).get("PrivateZone"):
                    ids.setdefault(plain(zone["Name"]), []).append(zone["Id"])
            if not page["IsTruncated"]:
                return ids
            position = {"Marker": page["NextMarker"]}

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        listing = self._client.list_resource_record_sets
        page = self._call(listing, HostedZoneId=self._ids[zone][0], StartRecordName=_escaped(name))
        records = []
        for record_set in page["ResourceRecordSets"]:
            if _escaped(plain(record_set["Name"])) == _escaped(name) and record_set["Type"] in types:
                records += _records(record_set)
        return records

    def replace(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """A batch is atomic, and fails if a set that it deletes has changed meanwhile."""
        before = [{**one, "Name": _escaped(name)} for one in _listed_sets(old)]
        after = [{**one, "Name": _escaped(name)} for one in _listed_sets(new) or _new_sets(new)]
        changes = [{"Action": "DELETE", "ResourceRecordSet": one} for one in before if one not in after]
        changes += [{"Action": "CREATE", "ResourceRecordSet": one} for one in after if one not in before]
        change = self._client.change_resource_record_sets
        self._call(change, HostedZoneId=self._ids[zone][0], ChangeBatch={"Changes": changes})


def _listed_sets(records: Sequence[Record]) -> list[dict[str, Any]]:
    """The sets of records that were read, with their aliases and routing policies."""
    sets = []
    for record in records:
        if record.original and record.original not in sets:
            sets.append(record.original)
    return sets


def _new_sets(records: Sequence[Record]) -> list[dict[str, Any]]:
    sets = []
    for record_type in types_of(records):
        values = [{"Value": record.text} for record in of_type(records, record_type)]
        sets.append({"Type": record_type, "TTL": records[0].ttl, "ResourceRecords": values})
    return sets


def _escaped(name: str) -> str:
    """A name as Route 53 lists it."""
    return name.replace("*", r"\052") + "."
