"""Sirikata: its archive on the nodes, its services by presets, the types of nodes."""

lazy from . import packages as packages
lazy from . import presets as presets
lazy from . import rollout as rollout
