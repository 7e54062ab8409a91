"""EC2 instances: finding them, and switching their power.  Functions that take a client raise ApiError."""

from dataclasses import dataclass
from datetime import datetime
from xml.etree.ElementTree import Element

from ..shared.contract import TAG_ID, TAG_IMPORTED, TAG_INDEXES
from .client import ApiError, Client, filters, tags_of

START = "StartInstances"
STOP = "StopInstances"
TERMINATE = "TerminateInstances"

# EC2 does not know a parameter, or not together with another one, or not for this instance.
_UNSUPPORTED = (
    "UnknownParameter",
    "InvalidParameterCombination",
    "InvalidParameterValue",
    "UnsupportedOperation",
)
# EC2 checks permissions before states.
_PERMITTED = (
    "DryRunOperation",
    "IncorrectInstanceState",
    "UnsupportedOperation",
    "IncorrectSpotRequestState",
)


@dataclass(frozen=True, kw_only=True)
class Instance:
    """`started` is the time of its last start, `created` of its first."""

    id: str
    state: str
    tags: dict[str, str]
    started: datetime
    created: datetime
    launch_index: int = 0
    is_spot: bool = False

    @property
    def is_off(self) -> bool:
        return self.state in ("stopped", "terminated")

    @property
    def is_ending(self) -> bool:
        """Whether it will never run again."""
        return self.state in ("shutting-down", "terminated")

    @property
    def cluster(self) -> str:
        return self.tags.get(TAG_ID, "")

    @property
    def node_index(self) -> int | None:
        """The index of its node, by its tags and its position in the launch; None if it is no node."""
        words = self.tags.get(TAG_INDEXES, "").split()
        position = self.launch_index
        if self.tags.get(TAG_IMPORTED):
            words = [word.partition("=")[2] for word in words if word.startswith(f"{self.id}=")]
            position = 0
        if position < len(words) and words[position].isdecimal():
            return int(words[position])
        return None


def find(client: Client, selection: dict[str, list[str]]) -> list[Instance]:
    """The instances that match all of these filters."""
    return _describe(client, filters(selection))


def find_by_id(client: Client, instance_id: str) -> list[Instance]:
    """That instance, if EC2 knows it."""
    try:
        return _describe(client, {"InstanceId.1": instance_id})
    except ApiError as error:
        if error.code != "InvalidInstanceID.NotFound":
            raise
        return []


def switch(client: Client, action: str, instance: Instance, *, dry_run: bool = False) -> None:
    """START an instance, or STOP or TERMINATE it, without a shutdown if EC2 supports that."""
    parameters = {"InstanceId.1": instance.id}
    if dry_run:
        parameters["DryRun"] = "true"
    if action == STOP:
        parameters["Force"] = "true"

    if action != START:
        try:
            client.call(action, parameters | {"SkipOsShutdown": "true"})
            return
        except ApiError as error:
            if error.code not in _UNSUPPORTED:
                raise
    client.call(action, parameters)


def check_permission(client: Client, action: str, instance: Instance) -> None:
    try:
        switch(client, action, instance, dry_run=True)
    except ApiError as error:
        if error.code not in _PERMITTED:
            raise


def _describe(client: Client, parameters: dict[str, str]) -> list[Instance]:
    items = client.describe("DescribeInstances", "reservationSet/item/instancesSet/item", parameters)
    return [_parse(item) for item in items]


def _parse(item: Element) -> Instance:
    started = datetime.fromisoformat(item.findtext("launchTime", ""))
    created = started
    for attachment in item.iterfind("blockDeviceMapping/item/ebs/attachTime"):
        if attachment.text:
            created = min(created, datetime.fromisoformat(attachment.text))

    return Instance(
        id=item.findtext("instanceId", ""),
        state=item.findtext("instanceState/name", ""),
        tags=tags_of(item),
        started=started,
        created=created,
        launch_index=int(item.findtext("amiLaunchIndex") or 0),
        is_spot=item.findtext("instanceLifecycle") == "spot",
    )
