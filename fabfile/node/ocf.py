"""How resource agents talk to Pacemaker (OCF Resource Agent API 1.1)."""

import os
import sys

SUCCESS = 0
ERR_GENERIC = 1
ERR_UNIMPLEMENTED = 3
ERR_PERM = 4
ERR_INSTALLED = 5  # this node cannot run the resource
ERR_CONFIGURED = 6  # no node can
NOT_RUNNING = 7


class Failed(Exception):
    """An operation fails: the reason for the cluster, and the exit code."""

    def __init__(self, reason: str, code: int = ERR_GENERIC) -> None:
        super().__init__(reason)
        self.code = code


def parameter(name: str) -> str:
    """A parameter of the resource; empty if it is not set."""
    return os.environ.get(f"OCF_RESKEY_{name}", "")


def timeout(default: float) -> float:
    """The time limit of this operation in seconds; `default` if a user runs the agent."""
    milliseconds = parameter("CRM_meta_timeout")
    return int(milliseconds) / 1000 if milliseconds.isdecimal() else default


def print_exit_reason(reason: str) -> None:
    """Give the cluster the reason for a failure."""
    # Pacemaker keeps it as XML, and 2.1 forgets to escape what follows a letter beyond ASCII.
    harmless = reason.translate(str.maketrans('\n\t"<>&', "  '()+"))
    print(f"ocf-exit-reason:{harmless}", file=sys.stderr, flush=True)
