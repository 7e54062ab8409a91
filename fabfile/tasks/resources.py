"""Resources: agents that Pacemaker runs directly.  Apart from `add`, the tasks of services apply to them."""

from typing import Any

from ..core.spec.service import GENERAL
from ..core.spec.service_options import OPTIONS
from . import accepts, cluster_named, task
from .options.help import REPEATABLE, SERVICE_HELP, parameter, untyped
from .services import keep_alive
from .show.output import line, present, table

# The options of an agent: those that do not say how to run a command line.
_OPTIONS = {
    parameter(field): untyped(field)
    for name, field in OPTIONS.items()
    if name in GENERAL or not (field.parameter or field.meta)
}


@task(
    changes=True,
    help={
        **{option: SERVICE_HELP[option] for option in _OPTIONS},
        "id": "the resource's id in the cluster",
        "stop_timeout": "seconds to stop; if it takes longer, the node is fenced (default: 20)",
        "command": "the agent, ocf:PROVIDER:NAME or systemd:UNIT, and its parameters: KEY=VALUE …",
    },
    iterable=[option for option in REPEATABLE if option in _OPTIONS],
)
@accepts(_OPTIONS)
def add(c: Any, name: str, **given: Any) -> None:
    """Run a resource agent or a systemd unit as a service."""
    keep_alive(c, name, given)


@task(help={"agent": "a part of the agent's name; shows parameters, too"})
def agents(c: Any, name: str, agent: str = "") -> None:
    """List the resource agents of the nodes."""
    found = cluster_named(c, name).agents(agent)
    if not found:
        line("no agent of that name on the nodes. To list all: fab resource.agents NAME")
    elif not agent:
        present(table(("agent", "what it runs"), [(key, each.about) for key, each in found.items()]))
    else:
        for key, each in found.items():
            rows = [
                (parameter, "yes" if of.required else "", of.default, of.about)
                for parameter, of in each.parameters.items()
                if not of.former
            ]
            head = ("parameter", "required", "default", "meaning")
            present(f"{key}: {each.about}", table(head, rows), "")
