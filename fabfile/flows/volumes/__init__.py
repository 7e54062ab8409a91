"""Volumes: folders that all nodes share, with their replicas and their backups."""

lazy from . import backups as backups
lazy from . import restore as restore
