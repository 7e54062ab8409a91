"""The changes that a command would make: its steps, as values."""

from dataclasses import dataclass, field
from typing import Literal


@dataclass(frozen=True)
class Step:
    """One change.

    subject  the changed object: a machine, a service, a cluster, a file
    action   an imperative: "terminate"
    details  more about it, a line each
    effect   whether it restarts or deletes something of the user's
    """

    subject: str
    action: str
    details: tuple[str, ...] = ()
    effect: Literal["", "restart", "delete"] = field(default="", compare=False)


@dataclass(frozen=True)
class Preview:
    """The steps of a command, in order; none if it would change nothing."""

    steps: tuple[Step, ...] = ()

    @property
    def empty(self) -> bool:
        return not self.steps

    def lines(self, *, effects: bool = False) -> list[str]:
        """A line for each step, and its details; with `effects`, restarts and deletions are marked."""
        lines = []
        for step in self.steps:
            mark = f" [{step.effect}]" if effects and step.effect else ""
            lines.append(f"{step.subject}: {step.action}{mark}")
            lines += [f"  {detail}" for detail in step.details]
        return lines


@dataclass(frozen=True, kw_only=True)
class FilePlan(Preview):
    """The steps that make a cluster match a file; `unmanaged`: what other tools have made, which stays."""

    name: str
    unmanaged: tuple[str, ...] = ()
