"""Command-line options as values."""

lazy from . import defaults as defaults
lazy from . import parse as parse
