"""Our reading of a Compose project, beside that of Debian 13's `docker compose config`."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.core.compose import reading, syntax
from fabfile.effects.files import surroundings
from tests.core.compose.shop import lay_out
from tests.ec2lab.stock import image_bash

from .lab import SUDO, call
from .programs import require

_ROOT = Path("/var/cache/sirikata-cluster/compose")


@pytest.fixture(scope="module")
def program() -> str:
    """Only its files are unpacked, which also works on Debian 12."""
    path = _ROOT / "usr/libexec/docker/cli-plugins/docker-compose"
    if not path.exists():
        command = [require("mmdebstrap", "mmdebstrap"), "--variant=extract", "--include=docker-compose"]
        command += [f"--aptopt={option}" for option in image_bash("image_apt_options")]
        done = call([*SUDO, *command, "trixie", str(_ROOT), *image_bash("image_mirrors trixie")])
        assert done.exit == 0, done
    return str(path)


@pytest.mark.parametrize("variables", [{}, {"COMPOSE_PROFILES": "tools", "TAG": "3", "NOWHERE": "here"}])
def test_both_read_the_same_services(program: str, tmp_path: Path, variables: dict[str, str]) -> None:
    lay_out(tmp_path)
    done = call([program, "config", "--format=json"], cwd=tmp_path, env={"HOME": str(tmp_path), **variables})
    assert done.exit == 0, done
    expected = json.loads(done.out.replace("$$", "$"), parse_int=str)["services"]

    files = [(name, (tmp_path / name).read_text()) for name in ("compose.yaml", "compose.override.yaml")]
    around = replace(surroundings.of_file(f"{tmp_path}/compose.yaml"), environment=variables)
    services = reading.read(files, around).services
    assert services.keys() == expected.keys()
    for name, ours in services.items():
        theirs = expected[name]
        assert (ours["image"], ours.get("command")) == (theirs["image"], theirs.get("command"))
        assert ours["environment"] == {
            key: value for key, value in theirs.get("environment", {}).items() if value is not None
        }
        assert ours.get("depends_on", {}).keys() == theirs.get("depends_on", {}).keys()
        assert set(ours.get("ports", ())) == set(syntax.ports(theirs.get("ports")))
        mounts = {
            target: replace(mount, source=around.absolute(mount.source)) if mount.kind == "bind" else mount
            for target, mount in ours.get("volumes", {}).items()
        }
        assert mounts == syntax.mounts(theirs.get("volumes"))
