"""Cluster files of tests, as if they were in /repo."""

import posixpath
from typing import Any

import pytest

from fabfile.core.clusterfile.read import ClusterFile, read, read_services
from fabfile.core.clusterfile.surroundings import Surroundings
from fabfile.core.errors import UsageError
from fabfile.core.files.yaml import dump
from fabfile.core.spec.service import Service
from tests.builders import spec

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGz0Qe3S8oYc0m3yVq1P0lq9b7Jm3b5cO8mP1rT2uV4w"
OTHER_KEY = KEY[:-4] + "AAAA"


def parsed(content: str | dict[str, Any], **environment: str) -> ClusterFile:
    surroundings = Surroundings(
        environment=environment,
        absolute=lambda path: posixpath.normpath(posixpath.join("/repo", path)),
        read=lambda path: f"{KEY} alice@laptop\n",
    )
    return read("cluster.yaml", content if isinstance(content, str) else dump(content), surroundings)


def services_file(text: str, *, keep: bool = False, **cluster: Any) -> ClusterFile:
    """The file s.yaml, for a cluster of three nodes with those changes."""
    return read_services("s.yaml", text, Surroundings(), spec(**cluster), keep=keep)


def services_of(text: str, *, keep: bool = False, **cluster: Any) -> list[Service]:
    return list(services_file(text, keep=keep, **cluster).spec.services)


def refusals(content: str, **environment: str) -> list[str]:
    with pytest.raises(UsageError) as raised:
        parsed(content, **environment)
    return list(raised.value.problems)
