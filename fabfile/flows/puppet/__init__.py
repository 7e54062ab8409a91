"""Puppet: the master, the agents and their runs."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import agents as agents
    from . import master as master
    from . import programs as programs


__getattr__ = loader(__name__)
