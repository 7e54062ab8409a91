"""The phase of options: the specification gets the options of `up` that can change in place.

It runs first, and once.  The later phases then boot new nodes, configure the second link, and so on.
"""

from collections.abc import Sequence

from ..core.errors import UsageError
from ..core.preview import Step
from ..core.spec.cluster import ClusterSpec
from ..core.spec.link import described
from ..core.spec.options import as_text
from ..core.spec.request import Request
from ..effects.providers import on_ec2
from . import ec2
from .corosync import link
from .machines import access
from .membership import add
from .phase import Phase
from .session import Session

_LIFETIME = "ec2.ttl"


def plan(spec: ClusterSpec, request: Request) -> list[Step]:
    """Raises UsageError with each option that cannot change in place."""
    target = request.apply_to(spec)
    steps = []
    for option in request.options:
        value = option.value_in(target)
        if option.key == _LIFETIME and value:  # the same lifetime starts again
            steps.append(Step(spec.name, f"restart its lifetime: {value}"))
        elif value == option.value_in(spec):
            continue
        elif option.key == "size":
            steps.append(add.size_step(spec, target.size))
        elif option.key == "link" and value:
            steps.append(Step(spec.name, f"add a second link {described(value)}"))
        elif option.key == "link":
            steps.append(Step(spec.name, "remove the second link"))
        elif option.key == "ec2.instance_profile":
            steps.append(Step(spec.name, f"save the instance profile {value}"))
        else:
            steps.append(Step(spec.name, f"save the option {option.name}: {as_text(value)}"))
    return steps


def check(session: Session, target: ClusterSpec, *, force: bool, shrink: bool) -> None:
    """Raise UsageError with every new value that the machines or their provider do not allow."""
    problems: list[str] = []
    problems += add.size_problems(session.spec, target.size, shrink=shrink, force=force)
    problems += link.change_problems(session, target.link)
    problems += access.change_problems(session, target)
    profile = target.ec2.instance_profile
    if profile != session.spec.ec2.instance_profile:
        problems += on_ec2(session.provider).profile_problems(profile)
    if problems:
        raise UsageError(problems)


def phase(request: Request, *, force: bool = False, shrink: bool = False) -> Phase[Request]:
    """`force`: allow more nodes than this host has resources for.  `shrink`: remove surplus nodes."""

    def apply(session: Session, steps: Sequence[Step]) -> list[str]:
        target = request.apply_to(session.spec)
        check(session, target, force=force, shrink=shrink)

        if _LIFETIME in request.stated:
            session = ec2.with_ttl(session, target.ec2.ttl)
        session = add.resize(session, target.size)
        session.save_spec(request.apply_to(session.spec))
        return ["applied the new options"]

    # In a dry run, apply() saves to a copy of the home, where the later phases find the new options.
    return Phase(gather=lambda session: request, plan=plan, apply=apply, rehearse=apply)
