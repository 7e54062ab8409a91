"""Puppet: the master, the agents and their runs."""

lazy from . import agents as agents
lazy from . import master as master
lazy from . import programs as programs
