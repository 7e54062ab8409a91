"""What a node has of the exporters, and the scripts that change it."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..files import answers
from ..look import Question
from ..postgresql.status import script_about
from ..result import Result
from ..spec.database import Database
from ..templates import Script, script
from . import exporters
from .exporters import UNITS, USER, Exporter

# How ss(8) prints a socket that listens on every address.
_ANY_ADDRESS = ("*", "0.0.0.0", "[::]")


@dataclass(frozen=True, kw_only=True)
class State:
    """The exporters of a node.

    address    the node's address in the cluster
    installed  the packages of exporters whose installation is complete
    files      the checksums of our units, by path
    running    those of our units that run, and start at boot
    foreign    the TCP endpoints on which other programs listen: `*:22`, `127.0.0.1:25`
    """

    address: str
    installed: frozenset[str] = frozenset()
    files: Mapping[str, str] = field(default_factory=dict)
    running: frozenset[str] = frozenset()
    foreign: frozenset[str] = frozenset()

    def missing(self, wanted: Sequence[Exporter]) -> list[str]:
        """The packages that have to be installed."""
        return [package for package in exporters.packages(wanted) if package not in self.installed]

    def idle(self, wanted: Sequence[Exporter]) -> list[Exporter]:
        """The exporters that do not run, or run with other settings."""
        outdated = answers.outdated(self.files, exporters.files(wanted, self.address))
        return [
            exporter
            for exporter in wanted
            if exporter.unit not in self.running or f"{UNITS}/{exporter.unit}" in outdated
        ]

    def surplus(self, wanted: Sequence[Exporter]) -> list[str]:
        """The units that are no longer wanted."""
        present = {path.removeprefix(f"{UNITS}/") for path in self.files}
        return sorted(present - {exporter.unit for exporter in wanted})

    def is_blocked(self, exporter: Exporter) -> bool:
        """Whether another program listens where the exporter is to listen."""
        everywhere = {f"{address}:{exporter.port}" for address in _ANY_ADDRESS}
        return exporter.endpoint(self.address) in self.foreign or not everywhere.isdisjoint(self.foreign)


def question(wanted: Sequence[Exporter], address: str) -> Question[State]:
    """The state of the node with that address."""

    def read(result: Result) -> State:
        values = answers.parse(result.out)
        return State(
            address=address,
            installed=frozenset(values["installed"]),
            files=answers.checksums(values["file"]),
            running=frozenset(values["running"]),
            foreign=frozenset(values["foreign"]),
        )

    look = script("sh/units.sh", "metrics/common.sh", "metrics/look.sh", packages=exporters.packages(wanted))
    return Question(look, read)


def lacks_role(database: Database) -> Question[bool]:
    """Whether a node has the primary of a database, and that has no role for the exporter."""
    look = script_about(database, "postgresql/server.sh", "metrics/role-missing.sh", role=USER)
    return Question(look, lambda result: result.out.strip() == "t", checked=False)


def role_script(database: Database) -> Script:
    """Create the exporter's role; for the node of the primary."""
    return script_about(database, "postgresql/server.sh", "metrics/role.sh", role=USER)


def install_script(packages: Sequence[str], *, reserve_postgres: bool) -> Script:
    """Install packages without their own daemons.  `reserve_postgres`: create that user first."""
    reserve = "yes" if reserve_postgres else ""
    parts = ("puppet/applied.sh", "metrics/common.sh", "metrics/install.sh")
    return script(*parts, packages=packages, reserve_postgres=reserve)


def switch_script(start: Sequence[str], remove: Sequence[str]) -> Script:
    """Remove units, and start others from a tar of their files on standard input."""
    parts = ("sh/folder.sh", "sh/replace.sh", "metrics/common.sh", "metrics/switch.sh")
    return script(*parts, start=start, remove=remove)
