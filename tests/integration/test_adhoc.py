"""Hosts that were booted by hand become a cluster, and what they were: other releases, users, ports, a jump
host."""

import os
import subprocess
from collections.abc import Iterator

import pytest

from fabfile.core.adhoc.connectivity import connectivity_problems, parse_probe, probe_input, probe_script
from fabfile.core.adhoc.requirements import clock_problems, host_requirements, name_problems
from fabfile.core.adhoc.survey import parse_survey, survey_script
from fabfile.core.spec.cluster import ClusterSpec

from .hosts import differences
from .lab import MACHINE, Home, call
from .own_cluster import MACHINES, PACKAGES_INSTALL, OwnCluster, at, define, tour_alone
from .rig import Rig, rig

pytestmark = [
    pytest.mark.usefixtures("real_machines"),
    pytest.mark.skipif(os.geteuid() != 0, reason="builds images, and sudo would not pass on which to boot"),
]
# A host is of another release where its file says so.
OWN_RELEASE = "cp -a --remove-destination $(readlink -f /etc/os-release) /etc/os-release"
DEBIANS_RELEASE = "ln -sf ../usr/lib/os-release /etc/os-release"

# Those that are looked at one by one.
PAIR = ("db1", "db2")
HOSTS = (
    {"name": "db1"},
    {"name": "db2"},
    {"name": "db3", "user": "carol", "port": 2222, "behind": "gate"},
    {"name": "gate"},
)
# A host that serves Puppet to others already.
MASTER = {"name": "master", "packages": True}


@pytest.fixture(scope="module")
def own(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rig]:
    with rig(MACHINES, tmp_path_factory.mktemp("owner"), *HOSTS, MASTER) as made:
        yield made


@pytest.fixture(scope="module")
def home(own: Rig, tmp_path_factory: pytest.TempPathFactory) -> Home:
    return own.owner(tmp_path_factory.mktemp("specifications"))


def refused(home: Home, own: Rig, *hosts: dict[str, object], master: str = "") -> str:
    """What a boot of these hosts says, which must end before anything is touched."""
    home.ok("adhoc.create", "bad", f"--file={define(own, *hosts)}", f"--puppet-master={master}")
    done = home.fab("cluster.nodes.boot", "bad")
    try:
        assert done.exit == 2, done
        assert "Traceback" not in done.err
        for name in own.hosts:
            assert own[name].sudo("test -e /var/lib/sirikata-cluster/before").exit
    finally:
        home.ok("cluster.destroy", "bad")
    return done.err


@pytest.fixture
def pair(own: Rig) -> Iterator[Rig]:
    """The rig, of which `PAIR` have no packet filter any more afterwards."""
    yield own
    for name in PAIR:
        closed(name, "flush ruleset")


def closed(name: str, rules: str) -> None:
    """Set up a packet filter in a machine's network, which the machine itself has no program for."""
    done = call(
        ["ip", "netns", "exec", f"sirikata-{MACHINES}.{name}", "nft", "-f", "-"], stdin=rules.encode()
    )
    assert done.exit == 0, done


def table(rule: str) -> str:
    hook = "{ type filter hook input priority 0 ; }"
    return f"add table inet t\nadd chain inet t i {hook}\nadd rule inet t i {rule}\n"


def addresses(own: Rig) -> dict[str, str]:
    return {name: own.hosts[name].address for name in PAIR}


def probed(own: Rig, *, udp_held: tuple[str, ...] = (), **others: str) -> list[str]:
    """Probe from all hosts at the same time; the problems, with names for addresses."""
    known = addresses(own) | others
    running = {
        name: subprocess.Popen(
            [str(MACHINE), "exec", MACHINES, name, "sh", "-c", probe_script()],
            text=True,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        for name in PAIR
    }
    inputs = {name: probe_input(name, known, server="db1", udp_held=udp_held) for name in running}
    for name, process in running.items():
        assert process.stdin
        process.stdin.write(inputs[name])
        process.stdin.close()
    found = {}
    for name, process in running.items():
        assert process.stdout
        found[name] = parse_probe(process.stdout.read())
        process.stdout.close()
        assert process.wait(300) == 0
    problems = list(map(str, connectivity_problems(found, known, server="db1")))
    for address in known.values():
        problems = [problem.replace(f" ({address})", "") for problem in problems]
    return problems


def test_a_stock_host_is_fit(pair: Rig) -> None:
    known = addresses(pair)
    surveys = {}
    for name in PAIR:
        host = pair[name]
        before = host.said("date +%s.%N")
        done = host.sudo(survey_script(), stdin=b"db1\ndb2\n")
        found = parse_survey(done.out)
        surveys[name] = found, float(before), float(host.said("date +%s.%N"))
        assert found.os == "debian" and found.systemd and found.apt, done
        running = found.corosync_active or found.puppetserver_active
        assert not (running or found.ports or found.member or found.joined), done
        spec = ClusterSpec(name="a", uid="0001", size=2, provider="adhoc")
        assert not host_requirements(
            name, found, spec, server="puppet.a", address=known[name], roles=("node",)
        )
    assert clock_problems(surveys) == []
    problems = name_problems({name: found for name, (found, _, _) in surveys.items()}, known)
    assert [str(problem).partition(";")[0] for problem in problems] == [
        "db1: it does not resolve db2",
        "db2: it does not resolve db1",
    ]


def held(kind: str, port: int) -> str:
    """Waits in a shell until some process has that port."""
    return f"until ss -Hln --{kind} 'sport = :{port}' | grep -q .; do sleep 0.1; done"


def test_the_process_that_holds_a_port_is_named(pair: Rig) -> None:
    host = pair["db2"]
    hold = "socat -u UDP-RECV:5405 /dev/null & socat -u TCP6-LISTEN:8140 /dev/null &"
    wait = f"{held('udp', 5405)}; {held('tcp', 8140)}"
    done = host.sudo(f"({hold} {wait}) >/dev/null 2>&1 </dev/null; {survey_script()}")
    host.sudo("killall socat")
    assert parse_survey(done.out).ports == {("udp", 5405): "socat", ("tcp", 8140): "socat"}, done


def test_hosts_reach_each_other(pair: Rig) -> None:
    assert probed(pair) == []


def test_a_port_that_corosync_holds_already_is_not_probed(pair: Rig) -> None:
    pair["db2"].said(f"(socat -u UDP-RECV:5405 /dev/null & {held('udp', 5405)}) >/dev/null 2>&1 </dev/null")
    try:
        assert probed(pair, udp_held=("db2",)) == []
        assert "db2: cannot open UDP port 5405 (corosync): Address already in use" in probed(pair)
    finally:
        pair["db2"].sudo("killall socat")


@pytest.mark.parametrize("verdict", ["drop", "reject"])
def test_a_port_closed_on_both_hosts_is_reported_once(pair: Rig, verdict: str) -> None:
    for name in PAIR:
        closed(name, table(f"udp dport 5405 {verdict}"))
    assert probed(pair) == [
        "db1, db2: no reply from each other on UDP port 5405 (corosync): open it between the hosts"
    ]


@pytest.mark.parametrize(
    ("verdict", "verb"), [("drop", "does not respond to"), ("reject with tcp reset", "refuses")]
)
def test_a_port_closed_on_one_host_is_reported_of_that_host(pair: Rig, verdict: str, verb: str) -> None:
    closed("db1", table(f"tcp dport 8140 {verdict}"))
    closed("db2", table("udp dport 5405 drop"))
    assert probed(pair) == [
        "db2: receives no packets from db1 on UDP port 5405 (corosync): open it on db2",
        f"db1: {verb} db2 on TCP port 8140 (Puppet server): open it on db1",
    ]


def test_hosts_without_a_network_between_them_are_reported(pair: Rig) -> None:
    at = addresses(pair)
    closed("db2", table(f"ip saddr {at['db1']} drop"))
    closed("db1", table(f"ip saddr {at['db2']} drop"))
    assert probed(pair) == [
        "db1, db2: do not reach each other: check the addresses and the network between the hosts"
    ]


def test_an_address_without_a_host_is_reported(pair: Rig) -> None:
    prefix = addresses(pair)["db1"].rpartition(".")[0]
    assert probed(pair, db9=f"{prefix}.99") == [
        f"{name}: does not reach db9: check the addresses and the network between the hosts"
        for name in ("db1", "db2")
    ]


def test_every_host_without_a_login_is_reported_at_once(own: Rig, home: Home) -> None:
    own.know("db1", "gate")
    known = (own.home / ".ssh/known_hosts").read_text()
    mine = known.split()[2]
    own["db1"].said("id eve || useradd --create-home eve; cp -r ~debian/.ssh ~eve/; chown -R eve: ~eve/.ssh")
    nobody = f"{own.gate.rpartition('.')[0]}.99"
    (own.home / ".ssh/known_hosts").write_text(
        f"{known}{nobody} ssh-ed25519 {mine}\n[{own.hosts['db1'].address}]:2299 ssh-ed25519 {mine}\n"
    )
    try:
        said = refused(
            home,
            own,
            {"host": nobody},
            {"host": "nowhere.invalid"},
            at(own, "db1", port=2299),
            at(own, "gate", user="mallory"),
            at(own, "db1", user="eve"),
            at(own, "db2"),
            at(own, "db3", **{"host-key": f"ssh-ed25519 {mine}"}),
        )
    finally:
        own["db1"].sudo("loginctl terminate-user eve; userdel -rf eve")
    for sentence in (
        f"{nobody}: ",
        "db1:2299: debian@",
        "refused the connection",
        "mallory@gate: ",
        "accepts none of the keys tried",
        "eve@db1: eve may not use sudo there without a password",
        "echo 'eve ALL=(ALL) NOPASSWD:ALL' | sudo tee",
        "db2: its host key (ssh-ed25519 SHA256:",
        "Run ssh debian@db2, compare the fingerprint",
        "nowhere.invalid: ",
        "nowhere.invalid port 22 cannot be reached",
        "shows another host key",
    ):
        assert sentence in said, (sentence, said)


def test_every_unsuitable_host_is_reported_at_once(own: Rig, home: Home) -> None:
    own.know("db1", "db2", "db3", "gate")
    gate = own["gate"]
    own["db2"].said(f"{OWN_RELEASE}; sed -i 's/trixie/bookworm/g; s/13/12/g' /etc/os-release")
    gate.said(
        f"{OWN_RELEASE}; sed -i"
        " 's/^ID=.*/ID=alpine/; s/^PRETTY_NAME=.*/PRETTY_NAME=Alpine/' /etc/os-release; mkdir -p /etc/puppet;"
        " printf '[main]\\nserver = puppet.corp\\n' >/etc/puppet/puppet.conf; cp -a"
        " /var/lib/dpkg/statoverride /root/; echo 'mallory root 750 /srv' >>/var/lib/dpkg/statoverride"
    )
    holder = own["db1"].sudo(
        "systemd-run -q --unit holder perl -MSocket -e 'socket(S,PF_INET,SOCK_DGRAM,0);"
        " bind(S,sockaddr_in(5405,INADDR_ANY)) or die; sleep'"
    )
    assert holder.exit == 0
    own["db1"].said(f"echo '{own.hosts['db3'].address} db3.internal' >>/etc/hosts")
    gate.said("echo '198.18.255.8 db3.internal' >>/etc/hosts")
    try:
        said = refused(
            home,
            own,
            at(own, "db1", address="db1.internal"),
            at(own, "db2", address="198.18.255.7"),
            at(own, "db3", address="db3.internal"),
            at(own, "gate"),
            at(own, "db3", host=own.hosts["db3"].address),
        )
    finally:
        own["db1"].said("systemctl stop holder")
        own["db2"].said(DEBIANS_RELEASE)
        gate.said(
            f"{DEBIANS_RELEASE}; mv /root/statoverride /var/lib/dpkg/; rm -r"
            " /etc/puppet; sed -i /db3.internal/d /etc/hosts"
        )
        own["db1"].said("sed -i /db3.internal/d /etc/hosts")
    for sentence in (
        "db2: it does not have the address 198.18.255.7",
        "the hosts run different releases (db1, carol@db3:2222, ",
        "gate: it runs Alpine: a host must run Debian 12 or 13",
        "gate: its Puppet agent has server = puppet.corp",
        "gate: its packages are broken, so no packages can be installed: unknown user 'mallory'",
        "db1: UDP port 5405 (corosync) is in use by perl",
        "db1: no host resolves the name 'db1.internal' to an address of this host",
        "db2: it does not resolve db3.internal; the address is",
        "gate: it resolves db3.internal to 198.18.255.8; the address is",
        "it is the same machine as carol@db3:2222: both have the address",
    ):
        assert sentence in said.replace("debian@", ""), (sentence, said)


def test_a_clock_that_is_wrong_is_reported(own: Rig, home: Home) -> None:
    """Every program of that host sees another time."""
    own.know("db1", "db2", "db3", "gate")
    gate = own["gate"]
    gate.said(
        "apt-get -qq update && apt-get -qq -y install --no-install-recommends libfaketime >/dev/null 2>&1; ls"
        " /usr/lib/*/faketime/libfaketime.so.1 >/etc/ld.so.preload; echo +300 >/etc/faketimerc"
    )
    try:
        said = refused(
            home, own, at(own, "db1"), at(own, "db3"), at(own, "gate", host=own.hosts["gate"].address)
        )
    finally:
        gate.said("rm /etc/ld.so.preload /etc/faketimerc")
    assert f"debian@{own.hosts['gate'].address}: its clock is 5 min ahead of the others'" in said, said
    assert "timedatectl set-ntp true" in said


def test_ports_that_are_closed_between_hosts_are_reported(own: Rig, home: Home) -> None:
    own.know("db1", "db2", "db3", "gate")
    closed("db1", table("udp dport 5405 drop") + "add rule inet t i tcp dport 8140 drop\n")
    try:
        said = refused(home, own, at(own, "db1"), at(own, "gate"), at(own, "db3"))
        elsewhere = refused(home, own, at(own, "gate"), at(own, "db3"), master=own.hosts["db1"].address)
    finally:
        closed("db1", "flush ruleset")
    assert "on UDP port 5405 (corosync): open it on debian@db1" in said, said
    assert f"carol@db3:2222 ({own.hosts['db3'].address}): receives nothing" not in said
    for host in ("debian@gate", "carol@db3:2222"):
        said = (
            f"{host}: the Puppet master {own.hosts['db1'].address} does not respond to it on TCP port 8140:"
            " check that the master is up"
        )
        assert said in elsewhere, elsewhere


def test_a_host_becomes_a_cluster_and_is_then_as_it_was(own: Rig, home: Home) -> None:
    """Behind a jump host; more of them, and with the Puppet master on one: tests/campaign/test_adhoc.py."""
    own.know("gate", "db3", "master")
    before = own["db3"].listing()
    master = own.hosts["master"].address
    with (own.home / ".ssh/config").open("a") as config:
        config.write(f"Host {master}\n  User debian\n")
    home.ok("adhoc.create", "alone", f"--file={define(own, at(own, 'db3'))}", f"--puppet-master={master}")
    try:
        assert "1 of 1 nodes online" in home.ok("up", "alone", timeout=1500).out
        assert "nothing to do" in home.ok("--dry", "up", "alone").out
        tour_alone(OwnCluster(home, "alone", own, ("db3",)))
        home.ok("alerts.add", "alone", '--command=echo "$ALERT_TEXT" >/run/alert')
        home.ok("alerts.test", "alone")
        assert own["db3"].said("cat /run/alert; rm /run/alert") == "this is a test, sent by node0"
        home.ok("metrics.on", "alone")
        assert "127.0.0.1:9664" in own["db3"].said("ss -Hltn"), "its address is not a private one"
    finally:
        end = home.fab("cluster.nodes.terminate", "alone", timeout=1500)
    assert end.exit == 0, end
    assert differences(before, own["db3"].listing()) == []
    own["db3"].said(PACKAGES_INSTALL)
    home.ok("cluster.destroy", "alone")
