"""What a node has of the proxy, and the scripts that change it."""

from collections.abc import Mapping, Sequence
from typing import Final

from ...node.shared.proxy import State
from ..look import Question, json_reader
from ..releases.manifest import program_script
from ..result import Result
from ..templates import Script, script

STATE: Final = Question(script("proxy/look.sh"), json_reader(State, "the proxy"))


def taken_ports(ports: Sequence[int]) -> Question[Mapping[int, str]]:
    """The name of the program on each of those ports that another one than the proxy has."""

    def read(result: Result) -> dict[int, str]:
        rows = [line.split(" ", 1) for line in result.out.splitlines()]
        return {int(port): program for port, program in rows}

    return Question(script("proxy/ports.sh", ports=ports), read)


def trial_script() -> Script:
    """Print why a node's HAProxy does not load the certificate on standard input.  It changes nothing."""
    return script("sh/folder.sh", "proxy/try-certificate.sh")


def sync_script() -> Script:
    """Give a node the proxy of the published bundle, with its package."""
    return program_script("proxy.sync", "--delivered")
