"""`fab` on a terminal, where it asks questions and redraws its output."""

import os
import pty
import select
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from .lab import FAB, Home

CTRL_C = "\x03"
CTRL_D = "\x04"
_PATIENCE = 300  # seconds


@dataclass(frozen=True)
class Terminal:
    process: "subprocess.Popen[bytes]"
    descriptor: int

    def type(self, keys: str) -> None:
        os.write(self.descriptor, keys.encode())

    def read_until(self, expected: str) -> str:
        screen = b""
        for piece in self._output():
            screen += piece
            if expected.encode() in screen:
                return screen.decode(errors="replace")
        raise AssertionError(f"{expected!r} was not shown: {screen[-2000:]!r}")

    def exit_code(self) -> int:
        # A command cannot end while nobody reads its output.
        list(self._output())
        return self.process.wait(60)

    def _output(self) -> Iterator[bytes]:
        deadline = time.monotonic() + _PATIENCE
        while (rest := deadline - time.monotonic()) > 0 and select.select([self.descriptor], [], [], rest)[0]:
            try:
                yield os.read(self.descriptor, 4096)
            except OSError:  # the command has closed its terminal
                return


@contextmanager
def on_terminal(home: Home, *arguments: str) -> Iterator[Terminal]:
    ours, theirs = pty.openpty()
    command = [
        "env",
        "--default-signal=INT",
        "TERM=xterm",
        "setsid",
        "--ctty",
        "--wait",
        str(FAB),
        *arguments,
    ]
    with subprocess.Popen(
        command, env=home.env, cwd=home.folder, stdin=theirs, stdout=theirs, stderr=theirs
    ) as process:
        os.close(theirs)
        try:
            yield Terminal(process, ours)
        finally:
            os.close(ours)
            process.kill()
