"""What waits for `cluster.roll --upgrade` on a machine."""

from dataclasses import dataclass

from .look import Question
from .templates import script


@dataclass(frozen=True, kw_only=True)
class Waiting:
    """The findings of templates/machines/waiting-updates.sh.

    packages         those with a security update
    needs_reboot     whether a package or a new kernel needs one
    programs         the units that run with a library or an executable that has been replaced
    has_stale_lists  whether the last attempt to refresh apt's lists has failed
    """

    packages: tuple[str, ...] = ()
    needs_reboot: bool = False
    programs: tuple[str, ...] = ()
    has_stale_lists: bool = False

    @property
    def is_restart_due(self) -> bool:
        """Only a reboot restarts every program: also D-Bus, and the helpers of containers and mounts."""
        return self.needs_reboot or bool(self.programs)


def parse(text: str) -> Waiting:
    lines = [line.partition(" ") for line in text.splitlines()]
    kinds = {kind for kind, _, _ in lines}
    return Waiting(
        packages=tuple(name for kind, _, name in lines if kind == "package"),
        needs_reboot="reboot" in kinds,
        programs=tuple(name for kind, _, name in lines if kind == "program"),
        has_stale_lists="lists" in kinds,
    )


def question() -> Question[Waiting]:
    return Question(script("machines/waiting-updates.sh"), lambda result: parse(result.out))
