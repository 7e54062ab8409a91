"""A Puppet master that serves others too."""

import base64

import pytest

from fabfile.core.puppet import shared
from fabfile.core.puppet.files import MARK
from fabfile.core.puppet.shared import Look

from .values import spec


def settings(**changes: str) -> dict[str, str]:
    values = {
        "confdir": "/etc/puppet",
        "certname": "puppet.example.edu",
        "node_terminus": "plain",
        "external_nodes": "none",
        "autosign": "/etc/puppet/autosign.conf",
        "fileserverconfig": "/etc/puppet/fileserver.conf",
        "environmentpath": "/etc/puppet/code/environments",
    }
    return {**values, **changes}


def look(files: dict[str, str] | None = None, **changes: str) -> Look:
    return Look(settings(**changes), files or {})


def found_problems(look: Look) -> list[str]:
    return [str(problem) for problem in shared.problems(look, spec(), "pm.example.edu")]


def test_a_plain_master_is_accepted() -> None:
    assert found_problems(look()) == []


def test_a_master_that_was_configured_before_is_accepted_again() -> None:
    ours = look(
        {"fileserver.conf": "[cluster]\n  path /etc/puppet/clusters/%d/files\n", "cluster": "web-1-3f2a\n"},
        node_terminus="exec",
        external_nodes="/etc/puppet/sirikata-cluster/classify",
        autosign="/etc/puppet/sirikata-cluster/autosign",
    )
    assert found_problems(ours) == []
    assert [file.path for file in shared.shared_files(ours, "puppet.example.edu")] == [
        "/etc/puppet/sirikata-cluster/shared"
    ]


def test_only_a_server_of_the_cluster_is_told_to_keep_no_reports_and_only_once() -> None:
    def conf(server: Look) -> str:
        return next(file.content.decode() for file in shared.shared_files(server, "pm") if file.restart)

    assert "reports" not in conf(look())
    assert "\nreports = none\nca_ttl = 50y\n" in conf(look(made_here="yes"))
    chosen = conf(look({"puppet.conf": "[server]\nreports = http\n"}, made_here="yes"))
    assert [line for line in chosen.splitlines() if line.startswith("reports")] == ["reports = http"]


def test_every_setting_in_the_way_is_reported_at_once() -> None:
    found = found_problems(
        look(
            {"fileserver.conf": "[cluster]\npath /srv\n", "cluster": "web-1-0000\n", "environment.conf": "x"},
            node_terminus="exec",
            external_nodes="/usr/local/bin/theirs",
            autosign="true",
        )
    )
    assert len(found) == 6
    assert found[0].startswith("pm.example.edu:/etc/puppet/puppet.conf: ")
    assert "/usr/local/bin/theirs" in found[0]
    assert "autosign = true" in found[1]
    assert "/srv" in found[2]
    assert "web-1-0000" in found[3]


def test_names_whose_requests_are_signed_are_in_the_way() -> None:
    assert found_problems(look({"autosign": "# none\n"})) == []
    first = found_problems(look({"autosign": "*.example.edu\n"}))[0]
    assert first.startswith("pm.example.edu:/etc/puppet/autosign.conf: ")
    assert "*.example.edu" in first


def test_the_settings_of_a_shared_master_stay() -> None:
    conf = "[main]\ncertname = puppet.example.edu\n[master]\ncode_id_command = /x\n"
    files = {
        file.path: file
        for file in shared.shared_files(look({"puppet.conf": conf, "fileserver.conf": "[a]\npath /b"}), "pm")
    }
    text = files["/etc/puppet/puppet.conf"].content.decode()
    assert all(line in text.splitlines() for line in conf.splitlines())
    assert text.index("[master]") < text.index("node_terminus = exec")
    assert files["/etc/puppet/fileserver.conf"].content.decode().startswith("[a]\npath /b\n\n")
    assert "[server]" not in text


def test_a_section_is_added_where_there_is_none() -> None:
    for conf, before in (("", ""), ("[main]\nx = y\n", "[main]\nx = y\n\n")):
        _, written, _ = shared.shared_files(look({"puppet.conf": conf}, node_terminus="exec"), "pm")
        assert written.content.decode().startswith(f"{before}[server]\n# {MARK}\nautosign = ")


AGENT = "[agent]\ncertname = node0.web-1\n"


@pytest.mark.parametrize(
    ("server", "known", "name", "is_written"),
    [
        (look(certname="node1", made_here="yes", never_started="yes"), "", "puppet.web-1", True),
        (look(certname="localhost", never_started="yes"), "", "puppet.web-1", True),
        (look(certname="pm.example.edu", never_started="yes"), "", "pm.example.edu", True),
        (look({"puppet.conf": AGENT}, certname="renamed", made_here="yes"), "first", "first", True),
        (look({"puppet.conf": "[server]\ncertname=a"}, certname="a", made_here="yes"), "a", "a", False),
        (look({"puppet.conf": "certname=a"}, certname="a", never_started="yes"), "", "a", False),
        (look(certname="theirs"), "", "theirs", False),
    ],
)
def test_a_server_of_ours_keeps_its_name_whatever_its_host_is_called(
    server: Look, known: str, name: str, is_written: bool
) -> None:
    assert shared.server_name(server, spec(), known) == name
    written = b"".join(file.content for file in shared.shared_files(server, name)).decode()
    assert (f"\ncertname = {name}\n" in written.replace(AGENT, "")) == is_written


@pytest.mark.parametrize(("name", "is_refused"), [("node1", True), ("localhost", True), ("pm", False)])
def test_an_existing_server_may_not_be_named_like_another_machine(name: str, is_refused: bool) -> None:
    assert bool(shared.name_problems(name, spec())) == is_refused


def test_a_look_is_read() -> None:
    text = base64.b64encode(b"[main]\n").decode()
    seen = shared.parse_look(
        "confdir = /etc/puppetlabs/puppet\nenvironmentpath = /a:/b\nfileserverconfig = /c\nfile puppet.conf"
        f" {text}\nfile cluster \n"
    )
    assert seen.files == {"puppet.conf": "[main]\n", "cluster": ""}
    assert (seen.layout.environments, seen.layout.ruby) == ("/a", "/opt/puppetlabs/puppet/bin/ruby")
