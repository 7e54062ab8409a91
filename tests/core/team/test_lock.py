"""The script that holds the lock on a machine, run here."""

import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from fabfile.core.spec.node import Node
from fabfile.core.team import lock, record
from fabfile.core.team.record import Record

NODE = Node(index=0, name="node0", address="", ssh_host="", state="running", id="0")
RECORD = Record(revision=5, author="alice", files={"spec.json": b"{}"})


class Caller:
    """A command that asks for the lock."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        self.process = process
        self.reply = lock.parse(self.line())

    def line(self) -> str:
        assert self.process.stdout
        return self.process.stdout.readline().decode().strip()

    def send(self, content: bytes) -> None:
        assert self.process.stdin
        self.process.stdin.write(content)

    def end(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        self.process.wait(30)


Call = Callable[[str], Caller]


@pytest.fixture
def call(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Call]:
    monkeypatch.setattr(lock, "FOLDER", str(tmp_path / "shared"))
    with ExitStack() as processes:

        def start(home: str) -> Caller:
            script = lock.lock_script("demo-0000", NODE, home=home, holder=f"{home}@laptop", revision=0)
            pipe = subprocess.PIPE
            process = subprocess.Popen(["sh", "-c", script], stdin=pipe, stdout=pipe, bufsize=0)
            return Caller(processes.enter_context(process))

        yield start


def test_the_lock_names_its_holder_and_ends_with_the_connection(call: Call) -> None:
    alice = call("alice")
    assert alice.reply.locked
    assert call("bob").reply == lock.Reply(holder="alice@laptop")
    alice.end()
    assert call("bob").reply.locked


def test_the_lock_of_a_silent_holder_expires(call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    assert lock.EXPIRY + lock.HEARTBEAT < 60
    monkeypatch.setattr(lock, "EXPIRY", 1)
    call("alice").process.wait(30)
    assert call("bob").reply.locked


def test_a_home_takes_over_from_its_own_earlier_command(call: Call) -> None:
    call("alice")
    assert call("alice").reply.locked


def test_the_next_holder_gets_the_last_complete_record(call: Call, tmp_path: Path) -> None:
    content = record.encode(RECORD)
    alice = call("alice")
    alice.send(b"\n5 %d\n%s" % (len(content), content))
    assert alice.line() == "saved"
    alice.send(b"6 %d\n%s" % (len(content), content[:10]))
    alice.end()

    assert call("bob").reply == lock.Reply(locked=True, revision=5, record=RECORD)
    assert (tmp_path / "shared").stat().st_mode & 0o777 == 0o700
    assert (tmp_path / "shared/record").stat().st_mode & 0o777 == 0o600
