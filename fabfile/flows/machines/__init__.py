"""Machines: booted, adopted, imported, switched, released, terminated."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import adopt as adopt
    from . import boot as boot
    from . import firewall as firewall
    from . import imports as imports
    from . import power as power
    from . import terminate as terminate


__getattr__ = loader(__name__)
