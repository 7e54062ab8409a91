"""Several operators of one cluster: its lock, its record, and their keys."""

lazy from . import discovery as discovery
lazy from . import lock as lock
lazy from . import operators as operators
lazy from . import turns as turns
