"""The EC2 laboratory, empty and without delays, and a home for each test."""

from pathlib import Path

import pytest

from tests.ec2lab.laboratory import Laboratory
from tests.ec2lab.life import Timing


@pytest.fixture
def lab(ec2_lab: Laboratory) -> Laboratory:
    """The laboratory, reset."""
    ec2_lab.reset()
    ec2_lab.timing = Timing(0.0, 0.0, 0.0)
    return ec2_lab


@pytest.fixture(autouse=True)
def home_of_its_own(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(tmp_path))


@pytest.fixture(autouse=True)
def no_metadata_of_this_host(monkeypatch: pytest.MonkeyPatch) -> None:
    """Programs of the nodes reach only a metadata service that the test gives them."""
    monkeypatch.setattr("fabfile.node.ec2.metadata.URL", "")
