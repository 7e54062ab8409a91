"""The one loop over phases: it shows their steps, asks for consent, runs their actions and records them."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Any

from ..core.consent import Consent
from ..core.errors import ClusterError, Problem, UsageError
from ..core.preview import Preview, Step
from ..effects import changes
from .phase import Operation, Phase, steps_of
from .session import Session

# A phase can disturb an earlier one, so a pass that had steps is followed by another.
_PASSES = 2
# Seconds for the last change to show in the facts: Pacemaker starts a fence device after it has accepted it.
_SETTLE_TIMEOUT = 15.0


@dataclass
class Loop:
    """The phases of one command.

    locate  gives the problems of phases that apply a file the lines of that file
    steps   those that it has begun so far
    edits   those of them that change the specification
    """

    session: Session
    phases: Sequence[Phase[Any]] = ()
    consent: Consent = field(default_factory=Consent)
    locate: Callable[[Iterable[Problem]], UsageError] | None = None
    steps: list[Step] = field(default_factory=list)
    edits: list[Step] = field(default_factory=list)
    _warnings: dict[Phase[Any], Sequence[str]] = field(default_factory=dict)
    _shortfalls: dict[Phase[Any], Sequence[str]] = field(default_factory=dict)
    _left_out: dict[tuple[Step, ...], list[str]] = field(default_factory=dict)

    def rehearse(self) -> None:
        """In a dry run, announce the steps of all phases.  Raises the refusals of their operations.

        Repairs are left out from where they depend on missing machines.
        """
        foreseen = self._forecast()
        is_known = True
        for phase in self.phases:
            try:
                if phase in foreseen:
                    operations = foreseen[phase]
                else:
                    operations = phase.operations(self.batched()) if is_known else []
                changes.announce(*steps_of(operations))
                for operation in operations:
                    if operation.is_due and is_known:
                        with self._locating(phase):
                            operation.rehearse(self.session)
            except changes.Ended:
                is_known = False

    def ask(self) -> None:
        """Raise UsageError unless the user allows all steps that can be foreseen."""
        self.consent.require(self.foresee())

    def foresee(self) -> list[Step]:
        """The steps from the saved specification to the wanted one, without the repairs."""
        return [step for operations in self._forecast().values() for step in steps_of(operations)]

    def converge(self) -> None:
        """Take the phases until none has a step left.  Raises ClusterError with the steps that remain."""
        repeated = [phase for phase in self.phases if not phase.runs_once]
        with self._recording():
            for phases in (self.phases, *[repeated] * (_PASSES - 1)):
                taken = len(self.steps)
                for phase in phases:
                    self._take(phase, self.batched())
                if len(self.steps) == taken:
                    return
            self._require_no_steps(repeated)

    def take_once(self) -> list[Step]:
        """Take each phase once, without a look at the result.  Returns the steps."""
        with self._recording():
            for phase in self.phases:
                self._take(phase, self.session)
        return self.steps

    def take_before_puppet(self) -> None:
        """Take the phases that need nothing from the first Puppet run, which goes on meanwhile."""
        for phase in self.phases:
            if phase.precedes_puppet(self.session):
                self._take(phase, self.session)

    def warn(self) -> None:
        """Report the warnings and the shortfalls of all phases, from their last facts."""
        for phase in self.phases:
            for text in self._warnings.get(phase, ()):
                self.session.report.warn(text)
            for text in self._shortfalls.get(phase, ()):
                self.session.fall_short(text)

    def _plan(self, phase: Phase[Any], session: Session) -> list[Operation]:
        facts = phase.gather(session)
        self._warnings[phase] = phase.warnings(session.spec, facts)
        self._shortfalls[phase] = phase.shortfalls(session.spec, facts)
        return phase.plan(session.spec, facts)

    def _take(self, phase: Phase[Any], looking: Session) -> None:
        """Plan a phase, and run its operations.  A step that could not be foreseen needs consent, too."""
        with self._locating(phase):
            operations = [operation for operation in self._plan(phase, looking) if operation.is_due]
        self.consent.require(steps_of(operations))

        for operation in operations:
            shown = [step.shown() for step in operation.steps]
            self.steps += shown
            if phase.forecast:
                self.edits += shown
            with self._locating(phase), self._trying(tuple(shown)):
                operation.run(self.session)

    def _forecast(self) -> dict[Phase[Any], list[Operation]]:
        """The way from the saved specification to the wanted one, as far as it is known at the start."""
        session = self.batched()
        foreseen = {}
        for phase in self.phases:
            if phase.forecast is None:
                continue
            with self._locating(phase):
                foreseen[phase] = phase.forecast(session)
            for operation in foreseen[phase]:
                if operation.steps:
                    # Without the batch, whose questions would be about things that do not exist yet.
                    session = replace(session, spec=operation.predict(session.spec), batch=())
        return foreseen

    def _require_no_steps(self, phases: Sequence[Phase[Any]]) -> None:
        session = self.batched()
        name = session.spec.name
        remaining: list[Step] = []

        def is_done() -> bool:
            remaining.clear()
            try:
                for phase in phases:
                    remaining.extend(steps_of(self._plan(phase, session)))
            except ClusterError as error:
                remaining.append(Step(name, f"check the rest, which failed: {error}"))
            return not remaining

        if session.wait_until(is_done, timeout=_SETTLE_TIMEOUT, longest=2.0):
            return
        lines = [f"{name} still differs from its specification. These steps remain:"]
        lines += [f"  {line}" for line in Preview(tuple(remaining)).lines()]
        lines.append(f"Check the warnings above and 'fab cluster.status {name}', then: fab up {name}")
        raise ClusterError("\n".join(lines))

    def batched(self) -> Session:
        """The session that asks the questions of all phases as soon as it has to ask one."""
        return replace(self.session, batch=[phase.questions for phase in self.phases])

    @contextmanager
    def _locating(self, phase: Phase[Any]) -> Iterator[None]:
        try:
            yield
        except UsageError as error:
            if phase.forecast is None or self.locate is None:
                raise
            raise self.locate(error.problems) from error

    @contextmanager
    def _trying(self, steps: tuple[Step, ...]) -> Iterator[None]:
        """Of steps that the next pass takes again, only the last try can fall short."""
        shortfalls = self.session.shortfalls
        earlier = self._left_out.get(steps, ())
        shortfalls[:] = [text for text in shortfalls if text not in earlier]
        known = len(shortfalls)
        yield
        if steps:
            self._left_out[steps] = shortfalls[known:]

    @contextmanager
    def _recording(self) -> Iterator[None]:
        """Give the timeline the steps of the phases, instead of those of the flows that they call."""
        try:
            with changes.journal():
                yield
        finally:
            changes.announce(*self.steps)


def run(session: Session, *phases: Phase[Any]) -> None:
    """Take the phases of a command that edits the specification.  A dry run ends here.

    The user has asked for these very steps, so they need no consent.
    """
    loop = Loop(session, phases, Consent(yes=True, delete_data=True))
    if changes.active():
        loop.rehearse()
        changes.begin()
    loop.take_once()


def take(session: Session, phase: Phase[Any]) -> list[Step]:
    """Take one phase as a part of another command, after its `changes.begin()`.  Returns the steps."""
    return Loop(session, [phase], Consent(yes=True)).take_once()
