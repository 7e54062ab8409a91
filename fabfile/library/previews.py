"""Dry runs: the changes that calls of this library would make."""

from collections.abc import Callable

from ..core.preview import Preview, Step
from ..effects.changes import DryRun as DryRun


def preview(*calls: Callable[[], object]) -> Preview:
    """The changes that these calls would make, in order; nothing is changed.

    Each call builds on the simulated changes of the earlier ones: `preview(demo.terminate, demo.destroy)`.
    It makes its usual checks, and raises its usual errors before its first change.
    """
    run = DryRun()
    steps: list[Step] = []
    try:
        for call in calls:
            steps += run.preview(call).steps
    finally:
        run.close()
    return Preview(tuple(steps))
