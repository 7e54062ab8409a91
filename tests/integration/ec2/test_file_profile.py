"""The instance profile of a cluster from a file that needs one only for fencing."""

from pathlib import Path

import pytest

from tests import dry
from tests.ec2lab.laboratory import Laboratory


def write(lab: Laboratory, folder: Path, lines: str = "") -> Path:
    file = folder / "cluster.yaml"
    region = lab.environment["AWS_DEFAULT_REGION"]
    file.write_text(f"name: web\nec2: {{region: {region}}}\n{lines}services:\n  worker: /bin/sleep 1000\n")
    return file


@pytest.mark.parametrize(("lines", "has_profile"), [("", True), ("fencing: false\n", False)])
def test_a_new_cluster_gets_a_profile_unless_it_wants_no_fencing(
    lab: Laboratory, tmp_path: Path, lines: str, has_profile: bool
) -> None:
    done = dry.fab("plan", f"--file={write(lab, tmp_path, lines)}")
    assert (done.returncode, "let the nodes have this instance profile" in done.stdout) == (0, has_profile), (
        done
    )


def test_the_plan_says_that_an_operator_without_rights_in_iam_gets_no_fencing(
    lab: Laboratory, tmp_path: Path
) -> None:
    lab.forbid("iam:GetInstanceProfile")
    done = dry.fab("plan", f"--file={write(lab, tmp_path)}")
    assert (done.returncode, "and so without fencing" in done.stdout) == (0, True), done


@pytest.mark.parametrize("forbidden", ["", "iam:GetInstanceProfile", "iam:CreateRole"])
def test_up_gets_to_the_launch_with_or_without_rights_in_iam(
    lab: Laboratory, tmp_path: Path, forbidden: str
) -> None:
    if forbidden:
        lab.forbid(forbidden)
    # Nothing boots in this simulator, so the command has to end at the launch.
    for zone in "abc":
        lab.exhaust(lab.environment["AWS_DEFAULT_REGION"] + zone)
    done = dry.fab("up", "web", f"--file={write(lab, tmp_path)}", "--yes")

    launches = [call for call in lab.calls if call.action == "RunInstances"]
    assert "InsufficientInstanceCapacity" in {call.outcome for call in launches}, done
    assert ("and so without fencing" in done.stderr) == bool(forbidden)
    # The master, which has no profile, is launched first.  The launch of the nodes is tried before that.
    assert any("IamInstanceProfile" in str(call.parameters) for call in launches) != bool(forbidden)
