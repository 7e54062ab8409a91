"""The timeline of a cluster, and its alerts."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import history as history
    from . import timeline as timeline
    from . import views as views


__getattr__ = loader(__name__)
