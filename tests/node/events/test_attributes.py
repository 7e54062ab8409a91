"""The monitor lets Pacemaker write the attributes again that its CIB has lost."""

import pytest

from fabfile.node.events import attributes, status
from tests.paths import ROOT

WHOLE = (ROOT / "tests/core/pacemaker/golden/pacemaker-2.1-failed-resource.xml").read_text()
LOST = WHOLE.replace('mixed_version="false"', 'mixed_version="true"')


@pytest.mark.parametrize(("xml", "refreshes"), [(WHOLE, 0), (LOST, 2)], ids=["whole", "lost"])
def test_attributes_are_written_only_if_lost_and_not_at_each_look(
    monkeypatch: pytest.MonkeyPatch, xml: str, refreshes: int
) -> None:
    commands = []
    monkeypatch.setattr(attributes, "run", lambda *words, timeout: commands.append(words))
    cluster = status.parse(xml)
    assert cluster
    restorer = attributes.Attributes()
    for now in range(15):
        restorer.restore(cluster, now)
    assert commands == [("attrd_updater", "--refresh")] * refreshes
