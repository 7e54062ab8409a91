"""The flags of the tasks that create clusters, which follow from the declared options."""

from dataclasses import dataclass
from typing import Any

from ...core.spec.cluster import CLUSTER_OPTIONS
from ...core.spec.options import TASKS, Option


@dataclass(frozen=True)
class Flag:
    """A task's flag for an option of a cluster.

    sets  the value that a switch gives its option; None: the flag takes a value
    """

    option: Option
    sets: bool | None = None

    @property
    def parameter(self) -> str:
        """The task's parameter: `puppet_master` for --puppet-master."""
        if self.sets is False:
            return f"no_{self.option.name}"
        return self.option.singular or self.option.name

    @property
    def default(self) -> Any:
        """The value that Invoke passes if the flag is not typed."""
        if self.sets is not None:
            return False
        return [] if self.option.singular else ""

    @property
    def help(self) -> str:
        """Its help text, with the default."""
        option = self.option
        if self.sets is False:
            return f"do not {option.help}"
        if option.singular:
            return f"{option.help}; may be repeated"
        default = option.unset or option.default
        if default and not self.sets:
            return f"{option.help} (default: {default})"
        return option.help


def of_task(task: str) -> list[Flag]:
    """The flags of one of the tasks that create clusters."""
    flags = []
    for option in CLUSTER_OPTIONS.values():
        if task not in option.tasks or not any(map(option.applies_to, TASKS[task])):
            continue
        if not isinstance(option.default, bool):
            flags.append(Flag(option))
            continue
        flags.append(Flag(option, sets=not option.default))
        if task == "up" and option.in_place:  # the way back
            flags.append(Flag(option, sets=option.default))
    return flags


def helps(task: str) -> dict[str, str]:
    """The help texts of the cluster's name and the task's flags, by parameter."""
    texts = {flag.parameter: flag.help for flag in of_task(task)}
    return {"name": "the cluster's name: lower-case letters, digits, dashes", **texts}


def defaults(task: str) -> dict[str, Any]:
    """The defaults of the task's parameters."""
    return {flag.parameter: flag.default for flag in of_task(task)}


def repeatable(task: str) -> list[str]:
    """The task's parameters that may be repeated."""
    return [flag.parameter for flag in of_task(task) if flag.option.singular]


def spelled(field: str) -> str:
    """The flag that sets a field: `--subnet` for `subnets`."""
    singulars = {option.name: option.singular for option in CLUSTER_OPTIONS.values()}
    parameter = singulars.get(field) or field
    return f"--{parameter.replace('_', '-')}"
