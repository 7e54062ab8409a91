"""Sirikata: its archive on the nodes, its services by presets, the types of nodes."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import packages as packages
    from . import presets as presets
    from . import rollout as rollout


__getattr__ = loader(__name__)
