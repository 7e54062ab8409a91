"""Security updates that wait, by the real apt with archives in a folder."""

import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.paths import ROOT

SCRIPT = ROOT / "templates/machines/waiting-updates.sh"
# By package: the installed version, that of the security archive, and that of the last point release.
VERSIONS = {
    "waiting": ("1", "2", "1"),
    "superseded": ("1", "2", "3"),
    "repaired": ("2", "2", "3"),
    "harmless": ("1", "", "2"),
}


def stanzas(column: int, more: str) -> str:
    common = "Architecture: all\nMaintainer: -\nDescription: -"
    return "".join(
        f"Package: {name}\nVersion: {versions[column]}\n{common}\n{more}\n\n"
        for name, versions in VERSIONS.items()
        if versions[column]
    )


def test_an_update_is_reported_until_it_is_installed_also_after_a_point_release(tmp_path: Path) -> None:
    for folder in ("dpkg", "var/lib/apt/lists/partial", "var/cache/apt", "etc/apt"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "dpkg/status").write_text(stanzas(0, "Status: install ok installed"))
    sources = ""
    for column, suite in ((1, "stable-security"), (2, "stable")):
        (tmp_path / suite).mkdir()
        (tmp_path / suite / "Packages").write_text(stanzas(column, "Filename: none.deb\nSize: 1"))
        sources += f"deb [trusted=yes] copy:{tmp_path}/ {suite}/\n"
    (tmp_path / "etc/apt/sources.list").write_text(sources)
    (tmp_path / "apt.conf").write_text(
        f'Dir "{tmp_path}"; Dir::State::status "{tmp_path}/dpkg/status"; APT::Sandbox::User "root";\n'
    )

    function = re.search(r"^security_updates\(\) \{.*?^\}", SCRIPT.read_text(), re.DOTALL | re.MULTILINE)[0]
    script = f"set -eu; apt-get -qq update\n{function}\nsecurity_updates"
    variables = {"APT_CONFIG": f"{tmp_path}/apt.conf", "DPKG_ADMINDIR": f"{tmp_path}/dpkg", "LC_ALL": "C"}
    found = subprocess.check_output(["sh", "-c", script], env=os.environ | variables, text=True)
    assert set(found.split()) == {"waiting", "superseded"}


def test_questions_that_overlap_share_one_run_of_apt(tmp_path: Path) -> None:
    slow_apt = tmp_path / "apt-get"
    slow_apt.write_text(
        f"#!/bin/sh\necho run >>{tmp_path}/runs; sleep 1; echo 'Inst bash (9 stable-security)'\n"
    )
    slow_apt.chmod(0o755)
    script = SCRIPT.read_text().replace("/run/sirikata-cluster", f"{tmp_path}/run")
    variables = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}

    def ask(_: int) -> str:
        return subprocess.run(
            ["sh", "-c", script], env=variables, capture_output=True, text=True, check=False
        ).stdout

    with ThreadPoolExecutor(3) as pool:
        assert all(said.startswith("package bash\n") for said in pool.map(ask, range(3)))
    assert (tmp_path / "runs").read_text() == "run\n"
    assert (tmp_path / "run/security-updates.lock").stat().st_mode & 0o077 == 0
