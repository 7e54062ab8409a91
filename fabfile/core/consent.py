"""What the user allows a command to do.  It follows from the steps, whatever their subjects are."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from .errors import Problem, UsageError, named
from .preview import Step


@dataclass(kw_only=True)
class Consent:
    """The user's answers.

    yes          whether steps may delete something, or undo what a command has changed
    delete_data  whether they may delete data, or replace lost data with nothing
    keep_data    whether `delete_data` is an error
    confirm      without `yes`, it gets the steps in question and returns the answer; None: nobody is there
    """

    yes: bool = False
    delete_data: bool = False
    keep_data: bool = False
    confirm: Callable[[Sequence[Step]], bool] | None = None
    _allowed: set[tuple[str, str]] = field(default_factory=set, init=False)

    def require(self, steps: Sequence[Step]) -> None:
        """Raise UsageError unless the user allows all those steps.  Asks once each."""
        pending = [
            step for step in steps if step.consent and (step.subject, step.action) not in self._allowed
        ]
        problems = []
        destructive = [step for step in pending if step.consent == "delete_data"]
        if destructive and not self.delete_data:
            remedy = f"If you can do without that data, add {named('delete_data')}"
            text = f"this would delete data: {_sentences(destructive)}. {remedy}"
            problems.append(Problem("", "delete_data", text))

        levels = ("yes", "terminal") if self.confirm else ("yes",)
        asked = [step for step in pending if step.consent in levels]
        if asked and not self.yes and (problems or not self._is_confirmed(pending)):
            text = f"this needs a confirmation: {_sentences(asked)}. To confirm: add {named('yes')}"
            problems.append(Problem("", "yes", text))
        if problems:
            raise UsageError(problems)
        self._allowed |= {(step.subject, step.action) for step in pending}

    def _is_confirmed(self, steps: Sequence[Step]) -> bool:
        return self.confirm is not None and self.confirm([step.shown() for step in steps])


def _sentences(steps: Sequence[Step]) -> str:
    texts = []
    for step in steps:
        details = f" ({', '.join(step.details)})" if step.details else ""
        texts.append(f"{step.subject}: {step.action}{details}")
    return "; ".join(texts)
