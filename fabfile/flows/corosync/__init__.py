"""Corosync: the first start, and every later configuration."""

lazy from . import distribute as distribute
lazy from . import key as key
lazy from . import link as link
