import pytest

from fabfile.node.events.sending import courier
from tests.node.launch import command


@pytest.fixture(autouse=True)
def launcher(monkeypatch: pytest.MonkeyPatch) -> None:
    """This host has no launcher, so the courier starts send.py from the sources."""
    monkeypatch.setattr(courier, "_COMMAND", command("events.sending.send"))
