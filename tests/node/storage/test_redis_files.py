"""A real Redis starts from the append-only files that a power cut or a failing disk has left."""

import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from fabfile.node.redis import aof, member
from fabfile.node.redis.member import Member

# This program is the server, too, if it is called so.
PROGRAM = "redis-check-rdb"
pytestmark = pytest.mark.skipif(not shutil.which(PROGRAM), reason="needs the package redis-tools")

NULS = bytes(5000)
INCREMENT = b"*2\r\n$4\r\nINCR\r\n$5\r\ncount\r\n"
TRANSACTION = b"*1\r\n$5\r\nMULTI\r\n" + INCREMENT + b"*1\r\n$4\r\nEXEC\r\n"


def ask(own: Member, *words: str) -> str:
    command = ["redis-cli", "-s", "redis.sock", *words]
    return subprocess.run(command, cwd=own.home, capture_output=True, text=True, check=False).stdout.strip()


@contextmanager
def running(own: Member) -> Iterator[None]:
    """Raises ChildProcessError, with its log, if the server does not start."""
    command = [
        "redis-server",
        "--port",
        "0",
        "--unixsocket",
        "redis.sock",
        "--appendonly",
        "yes",
        "--save",
        "",
    ]
    with subprocess.Popen(command, executable=PROGRAM, cwd=own.home, stdout=subprocess.PIPE) as server:
        try:
            while ask(own, "ping") != "PONG":
                if server.poll() is not None:
                    raise ChildProcessError(server.communicate()[0].decode())
                time.sleep(0.02)
            yield
        finally:
            server.terminate()


def loaded_count(own: Member) -> str:
    with running(own):
        return ask(own, "get", "count")


def file_of(own: Member, ending: str) -> Path:
    [path] = Path(own.aof_folder).glob(f"*.{ending}")
    return path


@pytest.fixture
def own(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Member:
    """A stopped server that has counted to 3."""
    monkeypatch.setattr(member, "ROOT", str(tmp_path))
    made = Member(id="queue", host="a", hosts=["a"], port=0, sentinel_port=0, password="")
    Path(made.home).mkdir()
    Path(made.synced_file).touch()
    with running(made):
        ask(made, "-r", "3", "incr", "count")
    return made


def test_a_file_that_ends_in_nuls_is_loaded_and_a_copy_is_kept(own: Member) -> None:
    path = file_of(own, "incr.aof")
    content = path.read_bytes() + NULS
    path.write_bytes(content)
    with pytest.raises(ChildProcessError, match="Bad file format"):
        loaded_count(own)

    aof.repair(own)
    assert own.has_data()
    assert loaded_count(own) == "3"
    assert Path(own.home, "unfinished.aof").read_bytes() == content


@pytest.mark.parametrize("ending", [b"", NULS], ids=["nothing", "nuls"])
def test_a_write_may_end_at_any_byte(own: Member, ending: bytes) -> None:
    path = file_of(own, "incr.aof")
    whole = path.read_bytes()
    for length in range(len(TRANSACTION)):
        path.write_bytes(whole + TRANSACTION[:length] + ending)
        aof.repair(own)
        assert own.has_data(), length
        assert path.read_bytes() == whole, length


def test_both_files_of_a_rewrite_may_be_unfinished(own: Member) -> None:
    path = file_of(own, "incr.aof")
    path.write_bytes(path.read_bytes() + INCREMENT[:9] + NULS)
    path.with_name("appendonly.aof.2.incr.aof").write_bytes(NULS)
    with Path(own.manifest).open("a") as manifest:
        manifest.write("file appendonly.aof.2.incr.aof seq 2 type i\n")

    aof.repair(own)
    assert own.has_data()
    assert loaded_count(own) == "3"


def test_sound_files_with_functions_streams_and_nuls_stay_as_they_are(own: Member) -> None:
    with running(own):
        library = "#!lua name=shop\nredis.register_function('one', function() return 1 end)"
        assert ask(own, "function", "load", library) == "shop"
        ask(own, "xadd", "events", "*", "kind", "sale")
        ask(own, "bgrewriteaof")
        while "aof_rewrite_in_progress:1" in ask(own, "info", "persistence"):
            time.sleep(0.02)
        assert ask(own, "eval", "return redis.call('set', 'blank', string.rep('\\0', 5000))", "0") == "OK"
    contents = {path: path.read_bytes() for path in Path(own.aof_folder).iterdir()}

    aof.repair(own)
    assert own.has_data()
    assert {path: path.read_bytes() for path in contents} == contents


@pytest.mark.parametrize(
    ("ending", "content"),
    [
        pytest.param("incr.aof", INCREMENT + NULS + INCREMENT, id="a hole"),
        pytest.param("incr.aof", INCREMENT + b"noise", id="noise"),
        pytest.param("base.rdb", b"REDIS0010", id="half a snapshot"),
        pytest.param("base.rdb", NULS, id="a blank snapshot"),
        pytest.param("manifest", b"", id="an empty manifest"),
        pytest.param("manifest", NULS, id="a blank manifest"),
        pytest.param("manifest", b"file absent.incr.aof seq 1 type i\n", id="a missing file"),
    ],
)
def test_other_damage_counts_as_no_data_and_is_kept_aside(own: Member, ending: str, content: bytes) -> None:
    path = file_of(own, ending)
    path.write_bytes(content)
    aof.repair(own)
    assert not own.has_data()

    aof.set_aside(own)
    assert loaded_count(own) == ""
    assert not own.has_data()
    assert Path(f"{own.aof_folder}.damaged", path.name).read_bytes() == content


def test_files_that_an_operator_has_repaired_count_again(own: Member) -> None:
    file_of(own, "incr.aof").write_bytes(INCREMENT + b"noise")
    aof.repair(own)
    subprocess.run(["redis-check-aof", "--fix", own.manifest], input=b"y\n", check=True)

    aof.repair(own)
    assert own.has_data()
    assert loaded_count(own) == "1"
