"""Releases and secrets on their way from this host to the nodes."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import secrets as secrets


__getattr__ = loader(__name__)
