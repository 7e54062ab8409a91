"""The backups of a whole cluster, and the restore of a new cluster from them."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import secrets as secrets


__getattr__ = loader(__name__)
