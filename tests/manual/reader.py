"""A reader of the documentation: one shell, in which the examples of a page are typed in order."""

import os
import re
import select
import shlex
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from tests.integration.lab import Done, eventually
from tests.pages import Example, shape

# Seconds for one command.  The first `up` builds the image.
_TIMEOUT = 1800
# The pages write `fab` for the installed command, except beside a fabfile of the reader's own.
_PROFILE = """
set -o pipefail
trap wait EXIT
fab() { if [ -e fabfile.py ]; then command fab "$@"; else sirikata-cluster "$@"; fi; }
"""
# A reader repeats these commands until the cluster has reached the state on the page.
_READ_ONLY = re.compile(r"fab [\w.]+\.(status|list|history)\b")


@dataclass
class Reader:
    """A shell that keeps its variables and jobs from one command to the next."""

    folder: Path
    shell: subprocess.Popen[str]

    def type(self, command: str) -> Done:
        """Run a command, whatever its exit code."""
        assert self.shell.stdin
        assert self.shell.stdout
        started = time.monotonic()

        # Files, because a job in the background would keep a pipe open.
        with tempfile.NamedTemporaryFile("r") as out, tempfile.NamedTemporaryFile("r") as err:
            line = f"eval {shlex.quote(command)} </dev/null >{out.name} 2>{err.name}; echo $?"
            print(line, file=self.shell.stdin, flush=True)
            try:
                finished, _, _ = select.select([self.shell.stdout], [], [], _TIMEOUT)
                assert finished, f"still running after {_TIMEOUT} s"
            except BaseException as ended:  # also the test's own time limit, and Ctrl-C
                ended.add_note(f"$ {command}\n{out.read()}{err.read()}")
                raise
            code = int(self.shell.stdout.readline())
            return Done(code, out.read(), err.read(), time.monotonic() - started)

    def run(self, command: str) -> str:
        """Run a command that must succeed, and return its standard output."""
        done = self.type(command)
        print(f"$ {command}   ({done.seconds:.0f} s)\n{done.out}", end="", flush=True)
        assert done.exit == 0, f"{command}: {done}"
        return done.out

    def follow(self, example: Example) -> None:
        """Save a file, or run a program or a command and compare the result with the page."""
        if example.file_name:
            (self.folder / example.file_name).write_text(example.text)
        elif example.language == "python":
            self.run(f"python -c {shlex.quote(example.text)}")
        elif example.fails:
            assert self.type(example.text).exit != 0, f"{example.text}: it succeeded"
        elif example.output is None:
            self.run(example.text)
        else:
            self._expect(example.text, example.output)

    def _expect(self, command: str, shown: str) -> None:
        if _READ_ONLY.match(command):
            # After a time-out, the comparison below shows the difference.
            with suppress(AssertionError):
                eventually(lambda: _agree(self.type(command).out, shown), within=15, what=command)
        output = self.run(command)
        assert _agree(output, shown), f"{command}\n--- the page\n{shown}--- the output\n{output}"


def _agree(output: str, shown: str) -> bool:
    # In any order: which node has which role differs from run to run.
    return sorted(shape(output)) == sorted(shape(shown))


@contextmanager
def open_shell(folder: Path, environment: Mapping[str, str]) -> Iterator[Reader]:
    """Start a reader's shell in a folder.  At the end, terminate its jobs and wait for them."""
    with subprocess.Popen(
        ["bash"],
        cwd=folder,
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as shell:
        try:
            reader = Reader(folder, shell)
            reader.type(_PROFILE)
            yield reader
        finally:
            os.killpg(shell.pid, signal.SIGTERM)
