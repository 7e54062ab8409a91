"""What the nodes ask of apt, tried with the apt of this host."""

import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from tests.paths import MODULE, ROOT

# A network of its own, in which the mirror's address swallows every packet.
SILENT_NETWORK = """
mount -t tmpfs none /run
ip link add silent type veth peer name far
ip address add 192.0.2.1/24 dev silent
ip link set silent up
ip link set far up
ip neighbour add 192.0.2.2 lladdr 02:00:00:00:00:02 dev silent
"""

pytestmark = pytest.mark.skipif(not shutil.which("apt-get"), reason="it needs apt")


@pytest.mark.skipif(os.geteuid() != 0, reason="it needs a network namespace")
def test_a_silent_mirror_is_named_within_a_minute(tmp_path: Path) -> None:
    (tmp_path / "sources.list").write_text(
        "".join(f"deb http://192.0.2.2/debian {suite} main\n" for suite in ("one", "two", "three"))
    )
    (tmp_path / "status").touch()
    (tmp_path / "apt.conf").write_text(
        f'Dir::Etc "{tmp_path}"; Dir::State "{tmp_path}"; Dir::State::status "{tmp_path}/status";\n'
        f'Dir::Cache "{tmp_path}";\n'
    )
    (tmp_path / "dpkg").symlink_to("/bin/true")  # the installer repairs dpkg, and this is the host's
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "APT_CONFIG": str(tmp_path / "apt.conf")}
    update = (ROOT / "templates/machines/apt-update.sh").read_text() + "apt_update >&2"
    (tmp_path / "lists").mkdir()
    own_lists = f"mount -t tmpfs none {tmp_path}/lists\n"

    began = time.monotonic()
    isolated = ["timeout", "100", "unshare", "--net", "--mount", "sh", "-ec"]
    processes = [
        subprocess.Popen(
            [*isolated, SILENT_NETWORK + own_lists + script],
            env=environment,
            stderr=subprocess.PIPE,
            text=True,
        )
        for script in (f"sh {MODULE}/install-packages hello", update)
    ]
    for process in processes:
        _, errors = process.communicate()
        assert process.returncode in (1, 100), errors
        assert "192.0.2.2" in errors
    assert time.monotonic() - began < 60
