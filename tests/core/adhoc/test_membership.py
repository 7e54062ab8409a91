"""How a host joins a cluster and is released."""

import fnmatch
import re

from fabfile.core.adhoc.membership import RELEASE, join_script, parse_release, release_program, release_script
from tests.paths import ROOT


def test_what_a_release_kept_is_told_with_the_reason() -> None:
    printed = "stopped corosync.service\nkept /srv/data: it holds files of services\nremoved /etc/corosync\n"
    assert parse_release(printed) == ["/srv/data was not removed: it holds files of services"]


def test_names_with_characters_of_the_shell_are_quoted() -> None:
    script = join_script("it's-1", "$(node)")
    assert "cluster='it'\"'\"'s-1'" in script and "node='$(node)'" in script
    assert f"program={RELEASE}\n" in release_script()


def test_a_release_clears_everything_of_ours_in_run() -> None:
    sources = [
        path
        for folder in ("fabfile", "templates", "data/puppet", "data/programs")
        for path in (ROOT / folder).rglob("*")
        if path.is_file() and path.suffix != ".pyc" and path.name != "places.sh"
    ]
    text = "\n".join(path.read_text() for path in sources)
    used = set(re.findall(r"/run/sirikata-cluster/[\w.-]+|/run/sirikata[\w.-]*", text))
    cleared = re.findall(r"/run/sirikata[\w.*/-]*", release_program())
    cleared += [f"/run/{name}" for name in re.findall(r"(?m)^RuntimeDirectory=(.+)", text)]
    left = {path for path in used if not any(fnmatch.fnmatch(path, pattern) for pattern in cleared)}
    # A quorum device is no member.
    assert left == {"/run/sirikata-cluster-qnetd.lock"}
