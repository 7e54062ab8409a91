"""How fence agents talk to Pacemaker."""

from collections.abc import Iterable

SUCCESS = 0  # of the action `status`: the node is on
FAILURE = 1  # of `status`: unknown
OFF = 2  # only of `status`
ACTIONS = ("on", "off", "reboot", "status", "list", "monitor", "metadata", "validate-all")


class Failed(Exception):
    """The action failed, or its result is uncertain.  The text says why."""


def parse_options(lines: Iterable[str]) -> dict[str, str]:
    """The options in lines of `name=value`."""
    options = {}
    for line in lines:
        name, equals, value = line.strip().partition("=")
        if equals and not name.startswith("#"):
            options[name.strip()] = value.strip()
    return options


def target(options: dict[str, str]) -> str:
    """The machine to act on; empty if none is named."""
    return options.get("port") or options.get("plug") or options.get("nodename", "")
