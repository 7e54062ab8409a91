"""The stand-in behaves as Sirikata's programs do where a cluster has to do with them."""

import json
import signal
import subprocess
import time

import pytest

from .conftest import BIN, Pacemaker, Processes, alive, ask, listens, soon, start_servermap
from .pack import SCENE

PROGRAMS = ("space", "pinto", "cseg", "cppoh")


def run(program: str, *options: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BIN / program, *options], capture_output=True, text=True, timeout=60, check=False)


@pytest.mark.parametrize("program", PROGRAMS)
def test_it_says_what_it_is(program: str) -> None:
    assert "stand-in" in run(program, "--version").stdout


@pytest.mark.parametrize("program", PROGRAMS)
@pytest.mark.parametrize(
    ("option", "said"),
    [
        ("--colour=red", "unknown option"),
        ("--daemon", "argument for option"),
        ("--daemon=yes", "invalid"),
        ("--crashreport=", "argument for option"),
        ("--loglevel=info --loglevel=debug", "more than once"),
    ],
)
def test_a_wrong_option_aborts_it(program: str, option: str, said: str) -> None:
    done = run(program, *option.split())
    assert done.returncode == -signal.SIGABRT
    assert said in done.stderr


def test_cseg_has_no_commander() -> None:
    assert run("cseg", "--command.commander=http").returncode == -signal.SIGABRT


def test_cseg_takes_powers_of_two_only() -> None:
    assert run("cseg", "--layout=<3,1,1>").returncode == 1


def test_it_is_in_the_background_before_it_serves_and_empties_its_log(processes: Processes) -> None:
    log, port = processes.folder / "pinto.log", processes.port()
    log.write_text("from its last run\n")
    processes.daemon("pinto", f"--port={port}")
    assert not listens(port)
    soon(lambda: listens(port), what="it serves")
    assert "from its last run" not in log.read_text()


def test_a_daemon_loses_its_last_words(processes: Processes) -> None:
    options = ("--command.commander=http", "--command.commander-options=--colour=red")
    pid = int(processes.daemon("pinto", *options).read_text())
    soon(lambda: not alive(pid), what="it aborts")
    assert "unknown option" not in (processes.folder / "pinto.log").read_text()
    assert "unknown option --colour" in run("pinto", *options).stderr


def start(processes: Processes, program: str, *options: str) -> tuple[subprocess.Popen[bytes], int]:
    """A program in the foreground, and the port of its commander once that listens."""
    port = processes.port()
    commander = ("--command.commander=http", f"--command.commander-options=--port={port}")
    process = processes.start(BIN / program, *options, *commander)
    soon(lambda: listens(port), what=f"{program} listens")
    return process, port


def test_a_signal_or_the_commander_ends_it_after_five_seconds(processes: Processes) -> None:
    signals = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
    commanded, port = start(processes, "pinto", f"--port={processes.port()}")
    signalled = [start(processes, "pinto", f"--port={processes.port()}")[0] for _ in signals]
    assert ask(port, "GET", "/no.such.command")[0] == 404

    began = time.monotonic()
    ask(port, "POST", "/context.shutdown")
    for process, number in zip(signalled, signals, strict=True):
        process.send_signal(number)
    for process in (commanded, *signalled):
        assert process.wait(60) == 0
        assert time.monotonic() - began >= 5


def test_a_second_signal_kills_it(processes: Processes) -> None:
    process, _ = start(processes, "pinto", f"--port={processes.port()}")
    process.terminate()
    soon(lambda: "shuts down" in (processes.folder / "output").read_text())
    process.terminate()
    assert process.wait(60) == 128 + signal.SIGTERM


TABULAR = ("--servermap=tabular", "--servermap-options=--filename=map")


def write_map_and_scene(processes: Processes) -> list[tuple[int, int]]:
    """Returns the internal and the external port of two spaces."""
    ports = [(processes.port(), processes.port()) for _ in (1, 2)]
    lines = [f"127.0.0.1:{internal}:{external}\n" for internal, external in ports]
    (processes.folder / "map").write_text("".join(lines))
    (processes.folder / "sirikata.db").write_text(SCENE)
    return ports


def start_space(processes: Processes, number: int, *options: str) -> tuple[subprocess.Popen[bytes], int]:
    grid = ("--layout=<2,1,1>", "--region=<<-1000,-500,-500>,<1000,500,500>>")
    process, port = start(processes, "space", f"--id={number}", *grid, *options)
    soon(lambda: ask(port, "GET", "/space.server.objects.count")[0] == 200, what="the space serves")
    return process, port


def active(port: int) -> int:
    return int(ask(port, "GET", "/space.server.objects.count")[2]["objects"]["active"])


def hosted(port: int) -> int:
    return len(ask(port, "GET", "/oh.objects.list")[2]["objects"])


def test_objects_do_not_return_to_a_space_and_their_host_ends_with_the_last(processes: Processes) -> None:
    write_map_and_scene(processes)
    first, first_port = start_space(processes, 1, *TABULAR)
    second, second_port = start_space(processes, 2, *TABULAR)
    host, host_port = start(processes, "cppoh", *TABULAR)
    soon(lambda: (active(first_port), active(second_port)) == (2, 2), what="all objects have entered")

    second.kill()
    second.wait()
    _, second_port = start_space(processes, 2, *TABULAR)
    soon(lambda: hosted(host_port) == 2, what="the host has lost two objects")
    first.kill()
    assert host.wait(60) == 0
    assert active(second_port) == 0


def test_a_host_that_starts_before_the_spaces_runs_without_entering_them(processes: Processes) -> None:
    write_map_and_scene(processes)
    _, host_port = start(processes, "cppoh", *TABULAR)
    soon(lambda: "failed to connect" in (processes.folder / "output").read_text())
    ports = [start_space(processes, number, *TABULAR)[1] for number in (1, 2)]
    assert (hosted(host_port), active(ports[0]), active(ports[1])) == (4, 0, 0)


def test_objects_find_their_spaces_by_the_server_map(processes: Processes, pacemaker: Pacemaker) -> None:
    pacemaker.write()
    port = start_servermap(processes, pacemaker)
    for number, (internal, external) in enumerate(write_map_and_scene(processes), 1):
        entry = {"server": number, "internal": f"127.0.0.1:{internal}", "external": f"127.0.0.1:{external}"}
        assert ask(port, "POST", "/", json.dumps(entry))[0] == 200
    servermap = ("--servermap=http", f"--servermap-options=--host=127.0.0.1 --service={port}")
    ports = [start_space(processes, number, *servermap)[1] for number in (1, 2)]
    start(processes, "cppoh", *servermap)
    soon(lambda: [active(port) for port in ports] == [2, 2], what="all objects have entered")


def test_a_space_hangs_in_its_shutdown(processes: Processes) -> None:
    write_map_and_scene(processes)
    space, _ = start_space(processes, 1, *TABULAR)
    space.terminate()
    with pytest.raises(subprocess.TimeoutExpired):
        space.wait(6)
