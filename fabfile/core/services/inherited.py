"""A plan says once what the services that extend another one take from it."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from ..preview import Step, of_kind
from ..spec.family import as_written
from ..spec.service import Service
from .difference import described
from .steps import Add, Save

# The lines of difference.py about options that family.py passes on.
_INHERITED = re.compile(
    r"(release|source|image|user|cwd|database|redis|secrets?|volumes|scratch):|env(-from)? "
)


def without_repetitions(steps: Sequence[Step], services: Mapping[str, Service]) -> list[Step]:
    """The steps without the details that a service has from its base, which is among the `services`."""
    shortened = []
    for step in steps:
        if isinstance(step, Save) and (base := services.get(step.service.extends)):
            step = replace(step, details=_own_details(step, base, steps))
        shortened.append(step)
    return shortened


def _own_details(step: Save, base: Service, steps: Sequence[Step]) -> tuple[str, ...]:
    if isinstance(step, Add):
        options = described(step.service)
        remarks = [line for line in step.details if line not in options]
        return (*described(as_written(step.service, base)), *remarks)

    of_base = {line for other in of_kind(steps, Save) if other.subject == base.id for line in other.details}
    return tuple(line for line in step.details if line not in of_base or not _INHERITED.match(line))
