"""The prices of machines, from AWS's price list, for their types and disks."""

import json
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress

from ....core.ec2.prices import DISK_TYPE, Price, hourly, price, price_list_region
from ....core.errors import ClusterError, StoreError
from ....core.spec.node import Node
from ...store import files, home
from .api import Api

# Seconds for which a price holds: AWS changes its list rarely, and announces it.
_FRESH = 24 * 3600.0


def of_machines(api: Api, nodes: Sequence[Node]) -> dict[str, Price]:
    """The present price of each machine, by id; none for terminated machines."""
    living = [node for node in nodes if not node.gone]
    if not living:
        return {}
    # Type and GiB of the disks of each; None if the caller may not see them.
    disks: dict[str, list[tuple[str, int]]] | None = None
    with suppress(ClusterError):
        volumes = api.find("describe_volumes", {"attachment.instance-id": [node.id for node in living]})
        disks = {node.id: [] for node in living}
        for volume in volumes:
            for attachment in volume.get("Attachments", ()):
                disks[attachment["InstanceId"]].append((volume.get("VolumeType", ""), volume["Size"]))
    rates = _rates(api, {node.instance_type for node in living})
    return {
        node.id: price(
            rates,
            node.instance_type,
            None if disks is None else disks[node.id],
            spot=node.spot,
            running=node.state in ("pending", "running", "unknown"),
            public=bool(node.public_address),
        )
        for node in living
    }


def of_launch(api: Api, kind: str, disk: int, *, spot: bool, public: bool) -> Price:
    """The price of a machine of that type that is to be launched, with a disk of so many GiB."""
    return price(_rates(api, {kind}), kind, [(DISK_TYPE, disk)], spot=spot, running=True, public=public)


def _rates(api: Api, types: Iterable[str]) -> Mapping[str, float | None]:
    """What `price` takes.  A rate is None if this caller gets no answer from the price list.

    One attempt decides that for all.
    """

    def rate(service: str, product: Mapping[str, str], usage: str = "") -> float | None:
        """The price of a product in the region, whose usage type ends so."""
        attributes = {"regionCode": api.region, **product}

        def ask() -> float | None:
            listed = price_list_region(api.region)
            if api.without_prices or not listed:
                return None
            wanted = [{"Type": "TERM_MATCH", "Field": key, "Value": each} for key, each in attributes.items()]
            try:
                nearest = Api(listed, retried=False)
                found = nearest.call("get_products", service="pricing", ServiceCode=service, Filters=wanted)
                return hourly(found["PriceList"], usage)
            except ClusterError, ValueError, KeyError, TypeError:
                api.without_prices = True
                return None

        return remembered("prices", " ".join([service, *attributes.values()]), _FRESH, ask)

    # On demand, with Linux and nothing else to pay for.
    plain = {"operatingSystem": "Linux", "preInstalledSw": "NA"}
    plain |= {"tenancy": "Shared", "capacitystatus": "Used"}
    return {
        **{each: rate("AmazonEC2", {"instanceType": each, **plain}) for each in sorted(types)},
        "disk": rate("AmazonEC2", {"productFamily": "Storage", "volumeApiName": DISK_TYPE}),
        "address": rate("AmazonVPC", {"group": "VPCPublicIPv4Address"}, "PublicIPv4:InUseAddress"),
    }


def remembered(name: str, key: str, seconds: float, ask: Callable[[], float | None]) -> float | None:
    """The result of `ask` for that key, at most that many seconds old; None is not cached."""
    path = home.home() / "cache" / f"{name}.json"
    try:
        known: dict[str, tuple[float, float]] = json.loads(path.read_text(encoding="utf-8"))
        when, value = known.get(key, (0.0, 0.0))
    except OSError, ValueError, AttributeError, TypeError:
        known, when, value = {}, 0.0, 0.0
    if 0 <= time.time() - when < seconds:
        return value
    found = ask()
    if found is not None:
        with suppress(StoreError):
            files.replace(path, json.dumps(known | {key: (time.time(), found)}).encode())
    return found
