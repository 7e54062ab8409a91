"""The state of this node's proxy, for this host and for the monitor.

proxy.look   prints it as JSON
"""

import json
import os
import sys
import time
from dataclasses import asdict, replace

from ..commands import run
from ..depot import store
from ..shared.contract import PROXY_DOWN
from ..shared.proxy import State
from . import certificates, control, layout, loaded


def expiries() -> dict[str, str]:
    """A sentence for each name whose certificate is near its end."""
    record = loaded.read()
    sentences = {}
    for name, (start, end) in record["lifetimes"].items() if record else ():
        if sentence := certificates.expiry(name, start, end, time.time()):
            sentences[name] = sentence
    return sentences


def is_down() -> bool:
    """Whether this node has a proxy that does not respond.  Tells Pacemaker, which may have restarted."""
    if not os.path.exists(layout.LOADED):
        return False
    # A reload closes the socket for a moment.
    with control.locked():
        responds = control.responds()
    action = "--delete" if responds else "--update=1"
    run("attrd_updater", f"--name={PROXY_DOWN}", action, timeout=control.TIMEOUT)
    return not responds


def main(_arguments: list[str]) -> int:
    record = loaded.read()
    state = State(installed=os.path.isdir(layout.FOLDER))
    if record:
        with control.locked():
            responds = control.responds()
        is_latest = record["bundle"] == loaded.checksum(store.read(layout.BUNDLE))
        state = replace(
            state,
            responds=responds,
            bundle=record["bundle"] if is_latest and loaded.is_intact(record) else "",
            routes=tuple(record["routes"]),
            expiries=tuple(expiries().values()),
        )
    json.dump(asdict(state), sys.stdout)
    return 0
