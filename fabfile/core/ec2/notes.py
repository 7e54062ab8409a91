"""The note of a cluster as tags: compressed, in Base64, and split into numbered parts."""

import base64
import re
import zlib
from collections.abc import Mapping
from contextlib import suppress
from itertools import count, takewhile

from .tags import OURS, TAG_LENGTH

_KEY = re.compile(rf"{OURS}note\.(?P<cluster_id>(?P<name>.+)-\w+)\.\d+")


def _key(cluster_id: str, part: int) -> str:
    return f"{OURS}note.{cluster_id}.{part}"


def to_tags(cluster_id: str, text: str) -> dict[str, str]:
    """The tags of a note; none for an empty one."""
    if not text:
        return {}
    encoded = base64.b64encode(zlib.compress(text.encode())).decode()
    # TAG_LENGTH is a multiple of four, so each part can be decoded alone.
    starts = range(0, len(encoded), TAG_LENGTH)
    return {_key(cluster_id, part): encoded[start : start + TAG_LENGTH] for part, start in enumerate(starts)}


def from_tags(tags: Mapping[str, str], name: str) -> dict[str, str]:
    """The notes of the clusters of that name, by cluster id, without those whose tags were damaged."""
    matches = filter(None, map(_KEY.fullmatch, tags))
    cluster_ids = {match["cluster_id"] for match in matches if match["name"] == name}

    texts = {}
    for cluster_id in sorted(cluster_ids):
        keys = takewhile(tags.__contains__, (_key(cluster_id, part) for part in count()))
        with suppress(ValueError, zlib.error):
            compressed = b"".join(base64.b64decode(tags[key]) for key in keys)
            # zlib ignores what follows the end of its stream: parts of a longer note that this one replaces.
            texts[cluster_id] = zlib.decompress(compressed).decode()
    return texts


def keys_of(tags: Mapping[str, str], cluster_id: str) -> set[str]:
    """The keys of the parts of a cluster's note."""
    matches = filter(None, map(_KEY.fullmatch, tags))
    return {match[0] for match in matches if match["cluster_id"] == cluster_id}
