"""The state of this node's proxy, for this host and for the monitor.

proxy.look   prints it as JSON: State in fabfile/core/proxy/state.py
"""

import json
import os
import sys
import time

from ..commands import run
from ..depot import store
from ..shared.contract import PROXY_DOWN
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
    state: dict[str, object] = {"installed": os.path.isdir(layout.FOLDER)}
    if record:
        with control.locked():
            state["responds"] = control.responds()
        is_latest = record["bundle"] == loaded.checksum(store.read(layout.BUNDLE))
        state["bundle"] = record["bundle"] if is_latest and loaded.is_intact(record) else ""
        state["routes"] = record["routes"]
        state["expiries"] = list(expiries().values())
    json.dump(state, sys.stdout)
    return 0
