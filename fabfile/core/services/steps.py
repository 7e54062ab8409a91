"""The steps that change services.  Each holds what flows/services/reconcile.py needs to take it."""

from collections.abc import Iterable
from dataclasses import dataclass, field

from ..preview import Step, of_kind
from ..spec.release import Content, Release
from ..spec.routes import Route
from ..spec.service import Service


@dataclass(frozen=True, kw_only=True)
class SaveSecret(Step):
    """Save the secret of the subject's name.  `replaces`: it has another value now."""

    value: str = field(repr=False)
    replaces: bool


@dataclass(frozen=True, kw_only=True)
class GiveUp(Step):
    """Record the unfinished deployment of the subject as interrupted."""


@dataclass(frozen=True, kw_only=True)
class Stage(Step):
    """Give the nodes the release and the secrets of a service.

    content  the files of a new release; None if the history has its release, or it has none
    runs     whether the service runs now, which proves its current release
    followers  the services that extend it
    """

    service: Service
    content: Content | None
    runs: bool
    followers: tuple[Service, ...] = ()


@dataclass(frozen=True, kw_only=True)
class Migrate(Step):
    service: Service


@dataclass(frozen=True, kw_only=True)
class Activate(Step):
    """Make an earlier release the current one, when its service is saved."""

    release: Release


@dataclass(frozen=True, kw_only=True)
class Save(Step):
    """Save a service in the specification.  So do the steps that derive from this one.

    `on_trial`: the step comes before a handover, and is saved only if that has worked.
    """

    service: Service
    on_trial: bool = False


@dataclass(frozen=True, kw_only=True)
class Add(Save):
    """Add a service to Pacemaker's configuration.

    is_late   only after the switches: that of its base, or of the service that has its port
    replaces  the id of the leaving service whose copies make way for it, on some nodes first
    """

    is_late: bool = False
    replaces: str = ""


@dataclass(frozen=True, kw_only=True)
class Change(Save):
    """Change a service in Pacemaker's configuration, without watching it.

    configured     the service as Pacemaker gets it, in the present spelling of unchanged values
    starts         whether it gets a new process
    stays_stopped  whether a command has stopped it, and this one does not start it
    """

    configured: Service
    starts: bool = False
    stays_stopped: bool = False


@dataclass(frozen=True, kw_only=True)
class Restore(Save):
    """Return a service to its saved release and settings, from any state."""


@dataclass(frozen=True, kw_only=True)
class Switch(Save):
    """Restart a service with another release or other settings, and watch that it stays up.

    may_undo        its saved state has worked, so it returns there after a failure
    is_saved_first  its saved state would be invalid beside the other changes, so it is saved with them
    """

    may_undo: bool
    is_saved_first: bool = False


@dataclass(frozen=True, kw_only=True)
class Remove(Step):
    """Stop and forget a service.

    is_configured   whether Pacemaker has it
    is_saved_first  it is forgotten before it stops, so that `up` never starts it after an interruption
    """

    service: Service
    is_configured: bool
    is_saved_first: bool = False


@dataclass(frozen=True, kw_only=True)
class Reroute(Step):
    """Change the names and paths at which the proxy serves the subject.

    `is_late`: the subject is removed first, which works without the Puppet master.
    """

    is_late: bool = False


@dataclass(frozen=True, kw_only=True)
class Handover(Step):
    """Lead requests to the subject, which another service has answered so far.

    `interrupts`: the subject cannot be ready before the other one stops.
    """

    former: Route
    route: Route
    interrupts: bool = False


def needs_routes_first(steps: Iterable[Step]) -> bool:
    """Whether the proxy has to change before the services do."""
    return any(not step.is_late for step in of_kind(steps, Reroute))


def starts_process(step: Step) -> bool:
    """Whether the subject of a step gets a new process."""
    if isinstance(step, Change):
        return step.starts
    return isinstance(step, Add | Switch)
