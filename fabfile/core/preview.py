"""The changes that a command would make: its steps, as values."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Literal

from .verdict import Survival

# What allows a step: the answer at a terminal, if there is one; that answer or `yes`; only `delete_data`.
Approval = Literal["", "terminal", "yes", "delete_data"]


@dataclass(frozen=True)
class Step:
    """One change.  A subclass adds what its executor needs, which is never shown.

    subject  the changed object: a machine, a service, a cluster, a file
    action   an imperative: "terminate"; what the user has written, such as a command, follows after ": "
    details  more about it, a line each
    effect   whether it restarts or deletes something of the user's
    consent  what `up` needs for it; a deletion needs at least `yes`
    """

    subject: str
    action: str
    details: tuple[str, ...] = ()
    effect: Literal["", "restart", "delete"] = field(default="", compare=False)
    consent: Approval = field(default="", compare=False)

    def __post_init__(self) -> None:
        if self.effect == "delete" and not self.consent:
            object.__setattr__(self, "consent", "yes")

    def shown(self) -> Step:
        """The step without what only its executor needs, which may be a secret."""
        return Step(self.subject, self.action, self.details, self.effect, self.consent)


def of_kind[Kind: Step](steps: Iterable[Step], kind: type[Kind]) -> list[Kind]:
    """The steps of a class, in their order."""
    return [step for step in steps if isinstance(step, kind)]


def summary(steps: Iterable[Step]) -> list[str]:
    """A line for each action with all of its subjects; without details, and without the user's texts."""
    subjects: dict[str, list[str]] = {}
    for step in steps:
        names = subjects.setdefault(step.action.partition(": ")[0], [])
        if step.subject not in names:
            names.append(step.subject)
    return [f"{', '.join(names)}: {action}" for action, names in subjects.items()]


def _indent_continuation(text: str) -> str:
    """A user's script has several lines, which must not look like steps."""
    lines = text.rstrip("\n").split("\n")
    return "\n    ".join(lines)


@dataclass(frozen=True)
class Preview:
    """The steps of a command, in order; none if it would change nothing."""

    steps: tuple[Step, ...] = ()

    @property
    def empty(self) -> bool:
        return not self.steps

    def lines(self, *, effects: bool = False) -> list[str]:
        """A line for each step, and its details; `effects` marks restarts, deletions and questions."""
        lines = []
        for step in self.steps:
            word = step.effect or ("confirm" if step.consent else "")
            mark = f" [{word}]" if effects and word else ""
            lines.append(f"{step.subject}: {step.action}{mark}")
            lines += [f"  {detail}" for detail in step.details]
        return [_indent_continuation(line) for line in lines]


@dataclass(frozen=True, kw_only=True)
class FilePlan(Preview):
    """The steps that make a cluster match a file.

    unmanaged  what other tools have made, which stays
    unchecked  why parts of the file could not be compared with the cluster
    survival   of the cluster that the file describes, while all of it works
    """

    name: str
    unmanaged: tuple[str, ...] = ()
    unchecked: tuple[str, ...] = ()
    survival: Survival = field(default_factory=Survival)
