"""The phases that convert what an earlier version has left in a running cluster."""

lazy from . import postgresql_agent as postgresql_agent
