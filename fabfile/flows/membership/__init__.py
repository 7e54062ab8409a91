"""The membership of a running cluster: nodes join, leave and are replaced; its quorum device."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import add as add
    from . import release as release
    from . import remove as remove
    from . import replace as replace
    from . import roll as roll


__getattr__ = loader(__name__)
