"""Tests the ports of a database between the nodes, before anything listens on them.

patroni.ports listen PORT...         listens in the background, until it is stopped
patroni.ports connect HOST:PORT...   prints those that accept no connection
"""

import os
import signal
import socket
import sys
from concurrent.futures import ThreadPoolExecutor

_TIMEOUT = 5  # seconds


def main(arguments: list[str]) -> int:
    action, *targets = arguments
    if action == "listen":
        _listen(targets)
        return 0
    with ThreadPoolExecutor(max_workers=128) as pool:
        for target, accepted in zip(targets, pool.map(_accepts, targets), strict=True):
            if not accepted:
                sys.stdout.write(f"{target}\n")
    return 0


def _listen(ports: list[str]) -> None:
    both = socket.has_dualstack_ipv6()
    family = socket.AF_INET6 if both else socket.AF_INET
    for port in ports:
        socket.create_server(("", int(port)), family=family, dualstack_ipv6=both).detach()
    if os.fork() == 0:
        signal.pause()


def _accepts(target: str) -> bool:
    host, _, port = target.rpartition(":")
    try:
        socket.create_connection((host, int(port)), _TIMEOUT).close()
    except OSError:
        return False
    return True
