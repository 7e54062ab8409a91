"""What the user allows a command to do.  It follows from the steps, whatever their subjects are."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from .errors import Problem, UsageError, named
from .preview import Approval, Recreation, Step, of_kind


@dataclass(kw_only=True)
class Consent:
    """The user's answers.

    yes          whether steps may delete something, or undo what a command has changed
    delete_data  whether they may delete the data of databases, volumes and Redis
    keep_data    whether `yes` does not cover a Recreation
    confirm      without `yes`, it gets the steps in question and returns the answer; None: nobody is there
    """

    yes: bool = False
    delete_data: bool = False
    keep_data: bool = False
    confirm: Callable[[Sequence[Step]], bool] | None = None
    _allowed: set[tuple[str, str]] = field(default_factory=set, init=False)

    def require(self, steps: Sequence[Step]) -> list[str]:
        """Raise UsageError unless the user allows all those steps.  Asks once each.  Returns warnings."""
        pending = [
            step for step in steps if step.consent and (step.subject, step.action) not in self._allowed
        ]
        problems = []
        destructive = [step for step in pending if self._needed(step) == "delete_data"]
        if destructive and not self.delete_data:
            remedy = f"Save the data first, then add {named('delete_data')}"
            text = f"this would delete data: {_sentences(destructive)}. {remedy}"
            problems.append(Problem("", "delete_data", text))

        levels = ("yes", "terminal") if self.confirm else ("yes",)
        asked = [step for step in pending if self._needed(step) in levels]
        if asked and not self.yes and (problems or not self._is_confirmed(pending)):
            text = f"this needs a confirmation: {_sentences(asked)}. To confirm: add {named('yes')}"
            problems.append(Problem("", "yes", text))
        if problems:
            raise UsageError(problems)
        self._allowed |= {(step.subject, step.action) for step in pending}

        advice = "--yes allows this. To have it refused without --delete-data, add --keep-data"
        return [f"{_sentences([step])}. {advice}" for step in of_kind(asked, Recreation) if self.yes]

    def _needed(self, step: Step) -> Approval:
        if isinstance(step, Recreation) and (self.keep_data or self.delete_data):
            return "delete_data"
        return step.consent

    def _is_confirmed(self, steps: Sequence[Step]) -> bool:
        return self.confirm is not None and self.confirm([step.shown() for step in steps])


def _sentences(steps: Sequence[Step]) -> str:
    texts = []
    for step in steps:
        details = f" ({', '.join(step.details)})" if step.details else ""
        texts.append(f"{step.subject}: {step.action}{details}")
    return "; ".join(texts)
