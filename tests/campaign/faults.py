"""Faults of machines and of what runs there, made from the host: no task of `fab` has a part in them."""

import random
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from ..integration.lab import MACHINE, SUDO, call
from . import witness

PACEMAKER = (
    "pacemakerd",
    "pacemaker-attrd",
    "pacemaker-based",
    "pacemaker-controld",
    "pacemaker-execd",
    "pacemaker-fenced",
    "pacemaker-schedulerd",
)


@dataclass(frozen=True)
class Victim:
    """A machine, and the command line of the service that may run on it."""

    cluster: str
    name: str
    command: tuple[str, ...]

    @property
    def group(self) -> Path:
        return witness.control_group(self.cluster, self.name)

    def find(self, program: str) -> list[int]:
        """The processes of a program by its name; `service` is the service's own."""
        wanted = "\0".join(self.command).encode() + b"\0"
        found = []
        for process in witness.processes(str(self.group)):
            line = witness.command_line(process)
            name = line.partition(b"\0")[0].rpartition(b"/")[2].decode(errors="replace")
            if (line == wanted) if program == "service" else (name == program):
                found.append(process)
        return found

    def signal(self, name: str, program: str) -> bool:
        """Whether there was a process to send it to."""
        found = self.find(program)
        return bool(found) and call([*SUDO, "kill", f"-{name}", *map(str, found)]).exit == 0

    def set(self, file: str, value: int) -> bool:
        """Write to a file of the control group."""
        return call([*SUDO, "tee", str(self.group / file)], stdin=f"{value}\n".encode()).exit == 0

    def link(self, direction: str) -> bool:
        return call([*SUDO, str(MACHINE), "link", self.cluster, self.name, direction]).exit == 0

    def runs(self) -> bool:
        return next(witness.processes(str(self.group)), None) is not None

    def cut_power(self) -> bool:
        """Its disk loses what was not synced.  Unlike after `power-off`, fencing may switch it on again."""
        return call([*SUDO, str(MACHINE), "fence", self.cluster, self.name, "off"]).exit == 0

    def switch_on(self) -> bool:
        return call([*SUDO, str(MACHINE), "on", self.cluster, self.name]).exit == 0


def black_out(victims: Sequence[Victim]) -> None:
    """Cut the power of several machines at one moment: none of them notices the loss of another."""
    freezers = [str(victim.group / "cgroup.freeze") for victim in victims]
    assert call([*SUDO, "tee", *freezers], stdin=b"1\n").exit == 0
    with ThreadPoolExecutor(len(victims)) as pool:
        assert all(pool.map(Victim.cut_power, victims))


@dataclass(frozen=True)
class Kind:
    """A way to fail: `make` says whether it could be made, `lift` puts it right as the user would.

    `out`: the machine stays out until it is put right, by fencing or by the user.
    """

    name: str
    make: Callable[[Victim], bool]
    lift: Callable[[Victim], object] = lambda victim: None
    out: bool = False


def _killed(program: str) -> Kind:
    return Kind(f"{program} killed", lambda victim: victim.signal("KILL", program))


SERVICE = "service killed"
KINDS = (
    _killed("service"),
    _killed("corosync"),
    *map(_killed, PACEMAKER),
    Kind("power cut", Victim.cut_power, Victim.switch_on, out=True),
    Kind("cable pulled", lambda victim: victim.link("down"), lambda victim: victim.link("up"), out=True),
    Kind(
        "machine frozen",
        lambda victim: victim.set("cgroup.freeze", 1),
        lambda victim: victim.set("cgroup.freeze", 0),
        out=True,
    ),
    Kind(
        "corosync stopped",
        lambda victim: victim.signal("STOP", "corosync"),
        lambda victim: victim.signal("CONT", "corosync"),
        out=True,
    ),
)
# These are the slow ones, and those in which a service can run twice: as often as the daemons together.
_WEIGHTS = [3 if kind.out or kind.name == "corosync killed" else 1 for kind in KINDS]


@dataclass(frozen=True)
class Plan:
    """The faults of a round: their kinds, and whether each is for the node of the service or another one."""

    kinds: tuple[Kind, ...]
    at_home: bool
    others: tuple[float, ...]

    @property
    def name(self) -> str:
        return " + ".join(kind.name for kind in self.kinds)

    def victims(self, nodes: Sequence[str], home: str | None) -> list[str]:
        """The node of each fault, all different, when the service runs on `home`."""
        names = [kind.name for kind in self.kinds]
        at_home = 0 if self.at_home else None
        if SERVICE in names:
            at_home = names.index(SERVICE)  # there is nothing to kill elsewhere
        free = [node for node in nodes if node != home]
        found = []
        for place, share in enumerate(self.others):
            if home in nodes and (place == at_home or not free):
                found.append(str(home))
            else:
                found.append(free.pop(int(share * len(free))))
        return found

    def loses_quorum(self, nodes: int) -> bool:
        """Whether the rest can fence nobody until the user puts a machine right.

        A corosync that was killed comes back by itself, and one of two nodes reboots without a daemon of
        its Pacemaker; but where there are two nodes it then waits for the other.
        """
        lost = sum(kind.out or (nodes == 2 and kind.name != SERVICE) for kind in self.kinds)
        return lost > 1 and any(kind.out for kind in self.kinds)


def plans(seed: int) -> Iterator[Plan]:
    """The same rounds for the same seed: each fourth is a pair, and most hit the service's node."""
    generator = random.Random(seed)
    while True:
        kinds = generator.choices(KINDS, _WEIGHTS, k=2 if generator.random() < 0.25 else 1)
        if [kind.name for kind in kinds] == [SERVICE] * 2:
            continue  # there is one
        at_home = generator.random() < 0.7
        yield Plan(tuple(kinds), at_home, tuple(generator.random() for _ in kinds))
