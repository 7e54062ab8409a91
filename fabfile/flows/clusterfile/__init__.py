"""The cluster file: read what it names, apply it, and write it."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import apply as apply
    from . import init as init
    from . import review as review
    from . import services_file as services_file
    from . import text as text
    from . import wanted as wanted


__getattr__ = loader(__name__)
