"""A Puppet master of the user's own, reached over SSH.  Two clusters share it in tests/campaign."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.effects import keys

from . import lab
from .lab import Cluster, Home, Machine, eventually, machine
from .test_rotation import AGENT, is_accepted

HOST = "sirikata-master-test"
USER_DATA = """#cloud-config
users:
  - name: someone
    sudo: ALL=(ALL) NOPASSWD:ALL
    shell: /bin/bash
    ssh_authorized_keys: ["{public}"]
"""


@pytest.fixture(scope="module")
def master(real_machines: None) -> Iterator[Machine]:
    """A host that this tool did not set up, with a Puppet server that has its own name."""
    host = Machine(HOST, "ownmaster")
    yield host
    machine("purge", HOST)


@pytest.fixture(scope="module")
def person(master: Machine, tmp_path_factory: pytest.TempPathFactory) -> Home:
    """Somebody with a key and an entry in ~/.ssh/config for that host."""
    folder = tmp_path_factory.mktemp("person")
    ssh = folder / ".ssh"
    ssh.mkdir(mode=0o700)
    private, public = keys.login_key()
    (ssh / "id_ed25519").write_bytes(private)
    (ssh / "id_ed25519").chmod(0o600)
    assert machine("image", "trixie", timeout=1800).exit == 0
    address = machine("network", HOST).out.split("\t")[1].strip().rsplit(".", 1)[0] + ".7"
    user_data = USER_DATA.format(public=public.decode())
    assert machine("boot", HOST, master.name, address, "trixie", stdin=user_data.encode()).exit == 0
    eventually(
        lambda: master.sudo("cat /etc/ssh/ssh_host_ed25519_key.pub && systemctl is-active ssh").exit == 0,
        within=60,
        what="the host is up",
    )
    # Its owner saves it the second compiler, which by default makes a start of the server twice as long.
    master.said("sed -i 's/^JAVA_ARGS=\"/&-XX:TieredStopAtLevel=1 /' /etc/default/puppetserver")
    assert "TieredStopAtLevel" in master.said("cat /etc/default/puppetserver")
    key = " ".join(master.said("cat /etc/ssh/ssh_host_ed25519_key.pub").split()[:2])
    (ssh / "known_hosts").write_text(f"{address} {key}\n")
    (ssh / "config").write_text(f"Host {address}\n  User someone\n")
    return Home(folder / "home", {**lab.person(folder), "MASTER": address})


def test_a_master_with_settings_of_its_own_is_left_alone(person: Home, master: Machine) -> None:
    conf = "/etc/puppet/puppet.conf"
    before = master.said(
        f"cp {conf} {conf}.keep; puppet config set autosign /opt/policy --section server; sha256sum <{conf}"
    )
    try:
        done = person.fab("up", "three", "--size=1", f"--puppet-master={person.environment['MASTER']}")
        assert done.exit == 2, done
        assert "/opt/policy" in done.err
        assert master.said(f"sha256sum <{conf}") == before
    finally:
        master.said(f"mv {conf}.keep {conf}")
        person.fab("down", "three", "cluster.destroy", "three")


def test_a_master_that_cannot_be_reached_is_named(person: Home) -> None:
    unused = person.environment["MASTER"].rpartition(".")[0] + ".99"
    done = person.fab("up", "four", "--size=1", f"--puppet-master={unused}")
    assert done.exit == 1
    assert unused in done.err
    assert "Traceback" not in done.err
    person.fab("down", "four", "cluster.destroy", "four")


def test_a_rotation_ends_the_nodes_certificates_and_an_authority_that_serves_only_them(
    person: Home, master: Machine, tmp_path: Path
) -> None:
    address = person.environment["MASTER"]
    authority = 'cat "$(puppet config print --section server cacert)"'
    cluster = Cluster(person, "five")

    def rotate() -> str:
        """Returns its warnings.  A former operator has copied the certificate of a node."""
        copy = tmp_path / "copy.pem"
        copy.write_text(cluster.machine(0).said(f"cat {AGENT}"))
        assert is_accepted((address, 8140, copy))
        done = cluster.ok("corosync.rotate-key")
        eventually(lambda: not is_accepted((address, 8140, copy)), within=20, what="the copy is refused")
        copy.write_text(cluster.machine(0).said(f"cat {AGENT}"))
        assert is_accepted((address, 8140, copy))
        return done.err

    try:
        cluster.ok("up", "--size=1", f"--puppet-master={address}")
        first = master.said(authority)
        assert "keeps its authority" not in rotate()
        second = master.said(authority)
        assert second != first

        master.said(
            "systemctl stop puppetserver && puppetserver ca generate --ca-client --force"
            " --certname mail.example.org && systemctl start puppetserver"
        )
        assert "which also serves mail.example.org" in rotate()
        assert master.said(authority) == second
        assert "no changes" in cluster.ok("up").err
    finally:
        person.fab("down", "five", "cluster.destroy", "five")
