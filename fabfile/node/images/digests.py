"""Prints the digests that tags have now, as JSON.  It changes nothing.

Standard input is JSON: a `name` and its `logins` for each service.  Each gets a `digest` or an `error`.
"""

import json
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ..releases.archives import Rejected
from .skopeo import Skopeo, Unreached


def main(_arguments: list[str]) -> int:
    requests = json.load(sys.stdin)
    with ThreadPoolExecutor(max_workers=len(requests)) as pool:
        answers = dict(zip(requests, pool.map(_look_up, requests.values()), strict=True))
    print(json.dumps(answers))
    return 0


def _look_up(request: dict[str, Any]) -> dict[str, object]:
    try:
        return {"digest": Skopeo(request["logins"]).digest(request["name"])}
    except Rejected as error:
        return {"error": str(error), "is_unreached": isinstance(error, Unreached)}
