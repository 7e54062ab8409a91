"""files.py NODE FOLDER LOGS: writes files to a shared folder, reads all nodes' counters, and logs both.

Each round writes its counter, and each one in $ROUNDS a new file.

LOGS/files  NAME SHA256 TIME, after fsync
LOGS/counts COUNT TIME: this node's counter had that value, after fsync
LOGS/reads  TIME NODE COUNT: a read that began then has seen that value
"""

import hashlib
import itertools
import os
import sys
import time
from contextlib import suppress
from pathlib import Path

node = sys.argv[1]
folder, logs = map(Path, sys.argv[2:])


def log(name: str, line: str) -> None:
    with (logs / name).open("a") as file:
        print(line, file=file, flush=True)
        os.fsync(file.fileno())


def write(path: Path, content: bytes) -> None:
    """In place, so a replica that misses it has a stale file."""
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o644), "wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())


for number in itertools.count():
    with suppress(OSError):
        if number % int(os.environ["ROUNDS"]) == 0:
            name = f"{node}-{time.time_ns()}"
            content = os.urandom(1 + time.time_ns() % 20_000)
            write(folder / name, content)
            log("files", f"{name} {hashlib.sha256(content).hexdigest()} {time.time()}")

        count = time.time_ns()
        write(folder / f"counter.{node}", b"%d" % count)
        log("counts", f"{count} {time.time()}")
    for other in ("node0", "node1", "node2"):
        with suppress(OSError):
            began = time.time()
            seen = (folder / f"counter.{other}").read_text()
            log("reads", f"{began} {other} {seen or 0}")
    time.sleep(0.4)
