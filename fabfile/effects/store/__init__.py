"""Local files: specifications, states, secrets and archives."""

lazy from . import home as home
lazy from . import log as log
