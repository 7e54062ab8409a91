"""Every shell script that the tool sends to a machine parses, and shellcheck accepts it."""

import ast
import os
import re
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from fabfile.core import cloud_init, depot
from fabfile.core.adhoc import connectivity, membership, survey
from fabfile.core.corosync import status as corosync_status
from fabfile.core.files import transfer
from fabfile.core.look import together
from fabfile.core.pacemaker import formation
from fabfile.core.pacemaker import formation as pacemaker
from fabfile.core.proxy import acme
from fabfile.core.proxy import state as proxy
from fabfile.core.puppet import archives, master, runs, shared
from fabfile.core.puppet.files import Layout
from fabfile.core.releases import manifest
from fabfile.core.services import logs as service_logs
from fabfile.core.services.requirements import lacking, needs
from fabfile.core.sirikata import release
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.service import Service
from fabfile.core.ssh.answer import Call
from fabfile.core.templates import ROOT
from fabfile.flows.corosync import transaction
from fabfile.flows.machines import contact
from fabfile.flows.nodes import updates
from fabfile.flows.upgrades import acme_client

SPEC = ClusterSpec(name="demo", uid="3f2a", size=3)
_WHOLE = Service("web", "/bin/sh -c 'a; b'", user="nobody", cwd="/srv/it's", cpu="1", health="/bin/true NODE")
SCRIPTS = {
    "stage corosync.conf": transaction.stage_script("v2"),
    "commit corosync.conf": transaction.replace_script("commit", "v2"),
    "roll corosync.conf back": transaction.replace_script("rollback", "v2"),
    "finish corosync.conf": transaction.replace_script("finish"),
    "reload corosync": transaction.reload_script(),
    "verify corosync": transaction.verify_script(2, [1, 2, 3], rekeyed=True),
    "ask corosync": corosync_status.status_script(),
    "ask corosync for addresses": corosync_status.addresses_script(),
    "look at Pacemaker": pacemaker.report_script(),
    "make the seed": pacemaker.make_seed_script("local"),
    "install the seed": pacemaker.install_seed_script(),
    "join": pacemaker.join_script(),
    "look for an image with the module": pacemaker.prepared_script(),
    "leave": pacemaker.leave_script(seconds=90),
    "abort starts": formation.abort_script(["web", "db"]),
    "wait for rest": formation.until_script(),
    "change the configuration": formation.configure_script("mark", running=["web"], stopped=["db"]),
    "forget failures": formation.forget_script(["web"]),
    "put a node into standby": formation.standby_script("node1", on=True, roll="restart"),
    "leave a node alone": formation.maintenance_script("node1", on=True),
    "mark nodes": formation.mark_script(["node0", "node1"], "restart.1"),
    "restart a machine": updates.restart_script(),
    "see a machine restarted": updates.restarted_script(),
    "look for updates": updates.updates_script(),
    "take updates": updates.upgrade_script(),
    "move a service": formation.move_script("web", "node1"),
    "restart a service": formation.restart_script("web"),
    "clean up a service": formation.cleanup_script("web"),
    "first contact": contact.first_contact_script(180.0),
    "drop the bootstrap key": contact.drop_key_script(),
    "make a machine an agent": runs.agent_setup(SPEC, server="puppet.demo", token="t"),
    "make a host an agent": runs.agent_setup(SPEC, server="pm", token="t", name="db", own="/srv/own"),
    "reset certificates": runs.reset_certificates_script(),
    "run an agent": runs.run_script(SPEC),
    "install Puppet's server": master.server_setup(SPEC),
    "configure the cluster's own master": master.put_script(SPEC, Layout(), own=True),
    "configure a master of the user's": master.put_script(SPEC, Layout(), own=False),
    "look at a master of the user's": shared.look_script(SPEC),
    "forget certificates": master.forget_script(["node0.demo", "node1.demo"]),
    "publish corosync.conf": master.publish_script(SPEC, "corosync.conf", 700),
    "unpack the user's code": master.code_script(SPEC),
    "stage releases": manifest.sync_script(prunes=True),
    "remove a cluster from a master": master.remove_script(SPEC),
    "take a name": cloud_init.name_script(["node0", "node1"]),
    "set a machine up": cloud_init.setup_script(),
    "adopt a machine": cloud_init.adopt_script("joe", "node0", "/var/lib/sirikata-cluster"),
    "look for a command": lacking(needs(_WHOLE, {})).script,
    "several questions": together([pacemaker.report_script(), "crm_mon"], "mark"),
    "read a log": service_logs.log_script(
        "web", "/var/log/it's", service_logs.Selection(lines=5, grep="it's")
    ),
    "read the log of a run": service_logs.last_run_script("web", "/var/log/it's", 5, has_failed=True),
    "read on in a log": service_logs.log_script(
        "web", "/var/log/it's", service_logs.Selection(lines=5), service_logs.Place(inode="1", size=7)
    ),
    "read an access log": service_logs.access_script("web", service_logs.Selection(lines=5)),
    "set up the proxy": proxy.sync_script(),
    "look for the proxy's ports": proxy.taken_ports([80, 443]).script,
    "run the ACME client": acme.run_script(),
    "look at the ACME client": acme.CLIENT.script,
    "look at the master's ACME client": acme_client.question(SPEC).script,
    "remove the master's ACME client": acme_client.removal_script(SPEC),
    "read the ordered certificates": acme.CERTIFICATES.script,
    "fill a depot": depot.put_script("proxy.json", 7),
    "publish a document": depot.master_script(SPEC, "proxy.json", 700, 7),
    "receive an archive in a depot": depot.receive_script({"0" * 64: 7}),
    "list archives": archives.list_script(SPEC),
    "receive an archive": archives.receive_script(SPEC, {"0" * 64: 7}),
    "prune archives": archives.prune_script(SPEC, ["0" * 64, "1" * 64]),
    "ask for a checksum": release.published_checksum_script("https://example.edu/it's.tar"),
    "look at the version in use": release.version_script(),
    "look for services of an earlier version": release.outdated_script(["web", "db"]),
    "survey a host": survey.survey_script(),
    "probe the other hosts": connectivity.probe_script(),
    "join a host": membership.join_script("demo-3f2a", "it's"),
    "release a host": membership.release_script(),
    "what a host is released by": membership.release_program(),
    "restart a host": membership.restart_script(),
    "write the names of the machines": membership.names_script(),
    "install packages": (ROOT / "data/puppet/modules/sirikata_cluster/files/install-packages").read_text(),
    "answer ssh": (ROOT / "data/ssh/askpass").read_text(),
    "put a folder": transfer.put_script("/srv/it's", "folder"),
    "get a file": transfer.get_script("/srv/it's"),
    "as root": Call("true", "mark", root=True).command,
}
# SC2034: a `read` that only wants the first word.
UNUSED = "SC2034"
# In a file by itself: the variables that the renderer sets.
UNASSIGNED = "SC2154"


def check(files: Sequence[Path], *excluded: str) -> None:
    """Fail with what `sh` cannot parse, and with what shellcheck finds in all of them."""
    if shutil.which("shellcheck") is None:
        say = pytest.fail if os.environ.get("CI") else pytest.skip
        say("shellcheck is missing: apt-get install shellcheck")
    for file in files:
        subprocess.run(["sh", "-n", file], check=True)
    command = ["shellcheck", "--shell=sh", "--severity=warning", f"--exclude={','.join(excluded)}", *files]
    done = subprocess.run(command, text=True, capture_output=True, check=False)
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_the_files_of_the_templates_parse_and_pass_shellcheck() -> None:
    files = [
        file for file in (ROOT / "templates").rglob("*") if file.suffix in ("", ".sh") and file.is_file()
    ]
    check(
        [file for file in files if re.match("#( shellcheck shell=|!/bin/)sh", file.read_text())],
        UNUSED,
        UNASSIGNED,
    )


def test_the_scripts_as_they_are_sent_parse_and_pass_shellcheck(tmp_path: Path) -> None:
    for what, text in SCRIPTS.items():
        (tmp_path / what).write_text(text)
    check(list(tmp_path.iterdir()), UNUSED)


# Lines that only a script has.
SHELL = re.compile(r"^\s*(set -eu|if \[|for \w+ in |while |case |fi$|done$|esac$|printf )", re.MULTILINE)


def texts(path: Path) -> Iterator[str]:
    """The string literals of a module that are not docstrings."""
    tree = ast.parse(path.read_text())
    for node in ast.walk(tree):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            node.value.value = ""
    for node in ast.walk(tree):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield node.value


def test_a_script_is_a_file_and_not_a_string_of_python() -> None:
    """The nodes' programs have no templates beside them."""
    for path in set((ROOT / "fabfile").rglob("*.py")) - set((ROOT / "fabfile/node").rglob("*.py")):
        assert not [text for text in texts(path) if text.count("\n") > 1 and SHELL.search(text)], path
