"""Volumes: folders that all nodes share, with their replicas and their backups."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import backups as backups
    from . import restore as restore


__getattr__ = loader(__name__)
