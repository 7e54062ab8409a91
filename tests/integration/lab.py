"""Real clusters for tests: `fab` as a user types it, and a look at the machines past everything that `fab`
says."""

import json
import os
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, ClassVar, Self

from tests.paths import ROOT

from . import loaded

FAB = Path(sys.executable).with_name("fab")
MACHINE = ROOT / "data" / "local" / "machine"
SUDO = [] if os.geteuid() == 0 else ["sudo", "-n", "--preserve-env=SIRIKATA_LOCAL_DISK"]
# Tests state how long a step takes on a machine that has little else to do.  On a busy one it takes several
# times as long, and a limit costs nothing where all is well.
BUSY = 5
# The exit code of a command for a machine that is off or missing.  1 would pass for a "no" of `test`.
OFF = 255


@dataclass
class Done:
    """What a command answered, and how long it took, in seconds."""

    exit: int
    out: str
    err: str
    seconds: float = 0.0

    def __str__(self) -> str:
        return f"exit {self.exit} after {self.seconds:.1f} s\n--- out\n{self.out}\n--- err\n{self.err}"


def call(command: list[str], *, stdin: bytes = b"", timeout: float = 900, **options: Any) -> Done:
    started = time.monotonic()
    done = subprocess.run(command, input=stdin, capture_output=True, timeout=timeout, check=False, **options)
    return Done(
        done.returncode,
        done.stdout.decode(errors="replace"),
        done.stderr.decode(errors="replace"),
        time.monotonic() - started,
    )


def machine(*arguments: str, stdin: bytes = b"", timeout: float = 600) -> Done:
    """The privileged script, past all Python."""
    done = call([*SUDO, str(MACHINE), *arguments], stdin=stdin, timeout=timeout)
    if arguments[0] == "exec" and re.fullmatch(r"machine: machine \S+ of \S+ is not running\n", done.err):
        done.exit = OFF
    return done


def eventually(condition: Callable[[], Any], *, within: float, what: str) -> float:
    """Look every 0.2 s until the condition holds; the seconds that it took.

    Less often where a look takes long, since then others wait for the processors.  `within`: seconds that it
    takes at most on an idle machine.
    """
    started, limit = time.monotonic(), BUSY * within
    while True:
        began = time.monotonic()
        if condition():
            return time.monotonic() - started
        assert time.monotonic() - started < limit, f"not within {limit} s: {what}"
        time.sleep(min(max(0.2, 2 * (time.monotonic() - began)), 5))


def next_step(said: str) -> list[str]:
    """The words of the first command that a message names, from `fab` to the end of its sentence."""
    found = re.search(r"\bfab ([^\n;'()]*[^\n;'().,])", said)
    assert found, said
    return shlex.split(found[1])


def person(home: Path) -> dict[str, str]:
    """The variables of a person with that home, which OpenSSH reads there, though it ignores HOME."""
    merged, wrapper = home / ".ssh" / "openssh", home / "bin" / "ssh"
    merged.write_text(
        f"Include {home}/.ssh/config\nMatch all\n  UserKnownHostsFile {home}/.ssh/known_hosts\n"
        f"  IdentityFile {home}/.ssh/id_ed25519\n"
    )
    wrapper.parent.mkdir(exist_ok=True)
    wrapper.write_text(f'#!/bin/sh\nexec /usr/bin/ssh -F {merged} "$@"\n')
    wrapper.chmod(0o755)
    return {"HOME": str(home), "PATH": f"{wrapper.parent}:{os.environ['PATH']}"}


class Command(subprocess.Popen[str]):
    """A `fab` in the background.  It does not outlive a test that fails or exceeds its time limit."""

    _started: ClassVar[list["Command"]] = []

    def __exit__(self, kind: type[BaseException] | None, *rest: Any) -> None:
        if kind is not None:
            self.kill()  # Popen would wait for its end
        super().__exit__(kind, *rest)

    @classmethod
    def start(cls, words: list[str], *, cwd: Path, env: dict[str, str]) -> Self:
        command = cls(words, cwd=cwd, env=env, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        cls._started.append(command)
        return command

    @classmethod
    def kill_all(cls) -> None:
        """End those that still run, so that none boots a machine after its cluster was removed."""
        while cls._started:
            with cls._started.pop() as command:
                command.kill()


@dataclass
class Home:
    """A folder of specifications, and `fab` on it."""

    path: Path
    environment: dict[str, str] = field(default_factory=dict)

    @property
    def folder(self) -> Path:
        """The folder of the fabfile."""
        return ROOT

    @property
    def env(self) -> dict[str, str]:
        return {**os.environ, "SIRIKATA_CLUSTER_HOME": str(self.path), "COLUMNS": "120", **self.environment}

    def fab(self, *arguments: str, timeout: float = 900) -> Done:
        """Run `fab` to its end, whatever its exit code."""
        started = time.monotonic()
        code, out, err = loaded.run([str(FAB), *arguments], timeout=timeout, cwd=ROOT, env=self.env)
        seconds = time.monotonic() - started
        return Done(code, out.decode(errors="replace"), err.decode(errors="replace"), seconds)

    def ok(self, *arguments: str, timeout: float = 900) -> Done:
        """Run `fab`, which must succeed."""
        done = self.fab(*arguments, timeout=timeout)
        assert done.exit == 0, f"fab {' '.join(arguments)}: {done}"
        return done

    def start(self, *arguments: str) -> "subprocess.Popen[str]":
        """Start `fab` and leave it running; its progress can be read from its stderr, and Ctrl-C reaches it
        wherever this runs."""
        words = ["env", "--default-signal=INT", "SIRIKATA_CLUSTER_VERBOSE=1", str(FAB), *arguments]
        return Command.start(words, cwd=self.folder, env=self.env)


def type_in(home: Home, command: str) -> Done:
    """Type a line into a shell whose PATH has `fab`."""
    path = f"{FAB.parent}:{home.env['PATH']}"
    return call(["bash", "-c", command], cwd=ROOT, env={**home.env, "PATH": path}, timeout=1800)


@dataclass
class Machine:
    """One machine of a cluster, as its host sees it."""

    cluster_id: str
    name: str

    def sudo(self, script: str, stdin: bytes = b"") -> Done:
        """Run a shell script in it as root, past SSH."""
        return machine("exec", self.cluster_id, self.name, "sh", "-c", script, stdin=stdin)

    def said(self, script: str) -> str:
        done = self.sudo(script)
        assert done.exit == 0, f"{self.name}: {script}: {done}"
        return done.out.strip()

    def ask(self, script: str, stdin: bytes = b"") -> Done:
        """Like sudo(), for a script whose failure or silence is an answer: the machine must have run it."""
        done = self.sudo(script, stdin)
        assert done.exit != OFF, f"{self.name}: {script}: {done}"
        return done

    def is_active(self, unit: str) -> bool:
        """Whether systemd says so; False if the machine is off.  One that boots is asked until it answers."""
        answers = []

        def has_answered() -> bool:
            answers.append(self.sudo(f"systemctl is-active {unit}"))
            return bool(answers[-1].out) or answers[-1].exit == OFF

        eventually(has_answered, within=20, what=f"{self.name} tells the state of {unit}")
        return answers[-1].exit == 0


@dataclass
class Cluster:
    """A cluster that runs."""

    home: Home
    name: str

    def spec(self) -> Any:
        """The specification that its home has saved."""
        return json.loads((self.home.path / "clusters" / self.name / "spec.json").read_text())

    @property
    def id(self) -> str:
        spec = self.spec()
        return f"{spec['name']}-{spec['uid']}"

    def machine(self, name: str | int) -> Machine:
        return Machine(self.id, name if isinstance(name, str) else f"node{name}")

    def fab(self, task: str, *arguments: str, timeout: float = 900) -> Done:
        return self.home.fab(task, self.name, *arguments, timeout=timeout)

    def ok(self, task: str, *arguments: str, timeout: float = 900) -> Done:
        return self.home.ok(task, self.name, *arguments, timeout=timeout)

    def traces(self) -> list[str]:
        """The lines of Pacemaker's configuration that our services left; fencing and alerts stay."""
        lines = self.machine(0).said("cibadmin --query --scope configuration").splitlines()
        return [line for line in lines if "sirikata" in line and not re.search(r"_fencing|\.events", line)]

    def status(self) -> Any:
        return json.loads(self.ok("cluster.status", "--json").out)

    def runs_on(self, resource: str) -> list[str]:
        """Where the unit of a service is active, asked of the first three machines, not of Pacemaker."""
        network = self.machine(0).cluster_id
        assert machine("list", network).out, f"{network} has no machine"
        unit = f"sirikata-service-{resource}"
        return [f"node{index}" for index in range(3) if self.machine(index).is_active(unit)]

    def online(self, asked: int = 0) -> set[str]:
        """The members that a node's Pacemaker takes for online."""
        done = self.machine(asked).sudo("crm_mon -1 --output-as=xml")
        if done.exit:
            return set()
        from xml.etree import ElementTree

        nodes = ElementTree.fromstring(done.out).findall("./nodes/node")
        return {n.get("name", "") for n in nodes if n.get("online") == "true" and n.get("pending") == "false"}

    def await_online(self, *names: str) -> None:
        """Wait until these members are online, all three if none is named, and no others.

        They are in the view of each of them, three times in a row: a node that has just joined may leave and
        join once more.
        """
        wanted, calm = set(names) or {"node0", "node1", "node2"}, 0

        def stay() -> bool:
            nonlocal calm
            same = all(self.online(int(name.removeprefix("node"))) == wanted for name in sorted(wanted))
            calm = calm + 1 if same else 0
            return calm == 3

        eventually(stay, within=60, what=f"{', '.join(sorted(wanted))} are online, and no others")


@contextmanager
def noisy(cluster: Cluster, count: int = 3) -> Iterator[None]:
    """A cluster whose nodes' login shells print something before and after each command."""
    noise = "echo Welcome; echo oops >&2; printf half; trap 'echo bye' EXIT\n"
    keep = "cp -p ~/.bashrc ~/.bashrc.kept; { cat; cat ~/.bashrc.kept; } >~/.bashrc"
    machines = [cluster.machine(index) for index in range(count)]
    for each in machines:
        done = each.sudo(f"runuser -l admin -c {shlex.quote(keep)}", stdin=noise.encode())
        assert done.exit == 0, done
    try:
        yield
    finally:
        for each in machines:
            each.said("mv /home/admin/.bashrc.kept /home/admin/.bashrc")
