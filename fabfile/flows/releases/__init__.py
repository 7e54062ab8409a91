"""Releases and secrets on their way from this host to the nodes."""

lazy from . import secrets as secrets
