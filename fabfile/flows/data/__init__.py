"""The data folders of services, each on the disk of one node."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import restore as restore


__getattr__ = loader(__name__)
