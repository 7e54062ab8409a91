"""What the tool tells the nodes about releases, and what they answer."""

from dataclasses import dataclass
from typing import NotRequired, TypedDict


class Release(TypedDict):
    """A release in the manifest.

    index     the checksum of the list of its files or layers
    archives  the size of each archive or layer, by its checksum
    nodes     those that stage it
    follower  the service that needs it, if that only extends its own
    """

    service: str
    id: str
    index: str
    archives: dict[str, int]
    bytes: int
    build: str
    user: str
    nodes: list[str]
    build_env: NotRequired[dict[str, str]]
    is_image: NotRequired[bool]
    follower: NotRequired[str]


@dataclass(frozen=True)
class Failure:
    """Why a node has not staged something; `no_space`: it has refused to try."""

    reason: str
    no_space: bool = False


class Migration(TypedDict):
    """The request to run the `script` of a `deployment` once.

    parameters  those of the service's resource agent
    defaults    variables that it gets unless the service sets them
    """

    service: str
    parameters: dict[str, str]
    script: str
    deployment: str
    defaults: dict[str, str]
