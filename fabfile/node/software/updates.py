"""The updates that wait on this node, and on the machine of the Puppet master if the cluster has its own.

software.updates   fetches the master's record.  That machine has no monitor, so the nodes speak for it.
"""

import sys
from dataclasses import dataclass

from .. import files, master

# As record-updates in the Puppet module writes them.
OWN_RECORD = "/var/lib/sirikata-updates/own"
MASTER_RECORD = "/var/lib/sirikata-updates/master"
_SERVED = "updates"
_TIMEOUT = 20  # seconds


@dataclass(frozen=True)
class Waiting:
    """A line of waiting-updates, with the Unix time at which it was first seen."""

    since: int
    kind: str
    name: str = ""


def parse(record: str) -> list[Waiting]:
    lines = [line.split() for line in record.splitlines()]
    return [Waiting(int(words[0]), *words[1:3]) for words in lines if words[1:] and words[0].isdecimal()]


def main(_arguments: list[str]) -> int:
    settings = master.agent_settings()
    if settings is None:
        return 0
    try:
        served = master.fetch(settings, (_SERVED,), _TIMEOUT)
    except OSError as error:
        # That has an alert of its own.
        print(f"the Puppet master {settings['server']} does not respond: {error}", file=sys.stderr)
        return 0
    files.replace(MASTER_RECORD, served.get(_SERVED, b""))
    return 0
