"""Years without a look: rented hosts that version 1.2.0 has set up, after the `up` of this version."""

import os
import re
import shlex
import time
from collections.abc import Iterator
from dataclasses import dataclass

import pytest

from fabfile.core.puppet.master import forget_script
from tests.pages import DOCS
from tests.releases.record import is_in_history, unpack

from .checkout import NAME, Checkout, checkout
from .hosts import Host, differences
from .lab import FAB, call, eventually
from .rig import Rig, rig
from .test_rented import HOSTS, documented_ports
from .web import Site, own_authority

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]

FORMER_RELEASE = "1d44d6f5"
DAY = 24 * 3600
IN_FORTY_YEARS = int(time.time()) + 40 * 365 * DAY
AGENT = "/var/lib/sirikata-cluster/ssl"
AUTHORITY = "/etc/puppet/puppetserver/ca"
ALERTS = "/var/tmp/alerts"
SETTINGS = f"""\
hosts: [debian@one, debian@two, debian@three]
alerts:
  file: {{command: 'echo "$${{ALERT_STATUS}} $${{ALERT_KIND}}: $${{ALERT_TEXT}}" >>{ALERTS}'}}
"""
# Some images have these timers off, and here they would install updates at an unknown moment.
_AT_REST = (
    "systemctl disable --now apt-daily.timer apt-daily-upgrade.timer 2>&1;"
    " while systemctl show -P ActiveState apt-daily apt-daily-upgrade | grep -q activating; do sleep 1; done"
)
_ENDINGS = """
cd /; for file in $(grep -rlsE -e '^-----BEGIN (CERTIFICATE|X509 CRL)-----' "$@"); do
  ending=$(openssl x509 -noout -enddate -in "$file" 2>/dev/null || openssl crl -noout -nextupdate -in "$file")
  echo "$file $(date +%s -d "${ending#*=}")"
done"""
# A mirror whose security suite has this host's HAProxy with a higher version.
_SECURITY_UPDATE = """
set -e; mkdir -p /srv/mirror/dists/test-security/main/binary-all; cd /srv/mirror
apt-get -qq download haproxy; dpkg-deb --raw-extract haproxy_*.deb tree; rm haproxy_*.deb
sed -i 's/^Version: .*/&+fixed/' tree/DEBIAN/control; dpkg-deb -Znone --build tree haproxy.deb
cd dists/test-security; printf 'Suite: test-security\\nComponents: main\\n' >Release
{ dpkg-deb --field ../../haproxy.deb; echo Filename: haproxy.deb; stat -c 'Size: %s' ../../haproxy.deb
  echo "SHA256: $(sha256sum <../../haproxy.deb | cut -d' ' -f1)"; } >main/binary-all/Packages
echo 'deb [trusted=yes arch=all] copy:/srv/mirror test-security main' >/etc/apt/sources.list.d/test.list
"""
# These machines boot no kernel, so small packages stand for four that have come one after the other.
_KERNELS = """
set -e; cd "$(mktemp -d)"
for number in 1 2 3 4; do
  version=6.1.0-$number-test; mkdir -p $version/DEBIAN $version/boot; touch $version/boot/vmlinuz-$version
  printf '%s\\n' "Package: linux-image-$version" "Version: 6.1.$number" 'Architecture: all' \\
    'Maintainer: test' 'Description: a kernel' >$version/DEBIAN/control
  dpkg-deb --build $version; dpkg --install $version.deb; apt-mark auto linux-image-$version
done
"""


@dataclass
class Aged:
    """`found`: the listing of each host before it joined."""

    rig: Rig
    owner: Checkout
    found: dict[str, dict[str, list[str]]]

    def site(self, host: str) -> Site:
        return Site("guestbook.example.org", self.rig.hosts[host].address, own_authority(self.owner.cluster))

    def alerts(self) -> list[str]:
        """The messages about updates, whichever node has sent them."""
        lines = [line for host in HOSTS for line in self.rig[host].sudo(f"cat {ALERTS}").out.splitlines()]
        return sorted(line for line in lines if " updates: " in line)


def expiring(host: Host) -> list[str]:
    """The files with a certificate or a revocation list that ends within forty years."""
    folders = "/etc/sirikata-cluster /etc/puppet /etc/ssl/gluster* /var/lib/puppet /var/lib/sirikata-*/ssl"
    endings = dict(line.split() for line in host.said(f"set -- {folders}; {_ENDINGS}").splitlines())
    assert f"{AGENT}/crl.pem" in endings
    return [path for path, ending in endings.items() if int(ending) < IN_FORTY_YEARS]


def reports(master: Host) -> list[str]:
    return master.said("find /var/lib/puppetserver/reports -type f").split()


@pytest.fixture(scope="module")
def former(suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Aged]:
    """The image of the second host has neither unattended-upgrades nor logrotate."""
    if not is_in_history(FORMER_RELEASE):
        pytest.skip(f"the history of this clone does not have {FORMER_RELEASE}")
    sources = tmp_path_factory.mktemp("release")
    unpack(FORMER_RELEASE, sources)
    folder = tmp_path_factory.mktemp("upkeep")
    # That release fails on hosts that are named like its nodes.
    wanted = [{"name": host, "hostname": host, "rented": True, "suite": suite} for host in HOSTS]
    with rig(f"upkeep-{os.getpid()}", folder / "person", *wanted) as hosts:
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        hosts.know(*HOSTS)
        for host in HOSTS:
            hosts[host].said(_AT_REST)
        hosts["two"].said("systemctl stop unattended-upgrades; dpkg --purge unattended-upgrades logrotate")
        found = {host: hosts[host].listing() for host in HOSTS}

        owner = checkout(hosts.owner(folder / "home"), folder)
        example = (sources / "docs/examples/cluster.yaml").read_text()
        owner.file.write_text(SETTINGS + example.replace("name: guestbook", f"name: {NAME}"))
        done = call([str(FAB), "up", f"--file={owner.file}"], cwd=sources, env=owner.home.env, timeout=3000)
        assert done.exit == 0, done
        yield Aged(hosts, owner, found)


@pytest.fixture(scope="module")
def aged(former: Aged, suite: str) -> Aged:
    assert f"{AGENT}/crl.pem" in expiring(former.rig["two"])
    # Only Debian 12's Puppet stores reports by default.
    assert bool(reports(former.rig["one"])) == (suite == "bookworm")
    former.owner.up()
    return former


def test_one_up_repairs_everything(aged: Aged) -> None:
    assert aged.owner.steps() == []
    aged.owner.cluster.ok("cluster.status", "--check")


def test_no_certificate_ends_within_forty_years(aged: Aged) -> None:
    assert [expiring(aged.rig[host]) for host in HOSTS] == [[], [], []]


@pytest.mark.parametrize("port", [8140, 12445], ids=["Puppet master", "depot"])
def test_a_node_trusts_the_running_servers_in_forty_years(aged: Aged, port: int) -> None:
    name = f"node1.{aged.owner.cluster.name}"
    client = f"openssl s_client -connect {aged.rig.hosts['one'].address}:{port} -attime {IN_FORTY_YEARS}"
    client += f" -cert {AGENT}/certs/{name}.pem -key {AGENT}/private_keys/{name}.pem"
    client += f" -CAfile {AGENT}/certs/ca.pem -CRL {AGENT}/crl.pem -crl_check -verify_return_error"
    assert "Verification: OK" in aged.rig["two"].sudo(f"{client} </dev/null").out


def test_a_revocation_gives_the_list_no_end_and_later_certificates_last(aged: Aged) -> None:
    master = aged.rig["one"]
    server = master.said("puppet config print --section server certname")
    master.said(f"printf '[main]\\nserver = {server}\\ncertname = {server}\\n' >/run/ca.conf")
    master.said("puppetserver ca generate --config /run/ca.conf --certname spare")
    assert expiring(master) == []

    done = master.sudo("exec sh -s", stdin=forget_script(["spare"]).encode())
    assert done.exit == 0, done
    assert "Serial Number" in master.said(f"openssl crl -noout -text -in {AUTHORITY}/ca_crl.pem")
    assert expiring(master) == []


def test_the_master_keeps_no_reports(aged: Aged) -> None:
    aged.rig["three"].said("puppet agent --onetime --no-daemonize --no-splay")
    assert reports(aged.rig["one"]) == []


def test_every_log_that_a_program_writes_is_rotated_also_on_an_image_without_logrotate(aged: Aged) -> None:
    host = aged.rig["two"]
    assert host.said("systemctl is-active logrotate.timer") == "active"
    written = host.said("find /proc/[0-9]*/fd -lname '/var/log/*' -printf '%l\\n' 2>/dev/null || :").split()
    logs = {path for path in written if not path.startswith("/var/log/journal/")}
    rotated = re.findall(r"considering log (\S+)", host.said("logrotate --debug /etc/logrotate.conf 2>&1"))
    assert "/var/log/pacemaker/pacemaker.log" in logs
    assert logs <= set(rotated)


def test_pacemakers_records_of_errors_are_deleted_after_months(aged: Aged) -> None:
    host = aged.rig["two"]
    record = "/var/lib/pacemaker/pengine/pe-error-99.bz2"
    host.said(f"touch {record} && systemd-tmpfiles --clean")
    assert host.said(f"ls {record}") == record
    # The time of a file's creation cannot be set, so the rule's period is shortened.
    host.said("sed 's/ 90d$/ 1us/' /etc/tmpfiles.d/sirikata-cluster.conf | systemd-tmpfiles --clean -")
    assert host.said("find /var/lib/pacemaker/pengine -name 'pe-error-99*'") == ""


def test_a_mirror_that_does_not_answer_is_a_warning(aged: Aged) -> None:
    host = aged.rig["two"]
    source = "/etc/apt/sources.list.d/gone.list"
    host.said(f"echo 'deb copy:/srv/gone stable main' >{source}")
    try:
        look_after_hours(host)
        [warning] = aged.owner.cluster.status()["warnings"]
        assert warning.startswith("node1 cannot refresh its package lists")
    finally:
        host.said(f"rm {source}")
        look_after_hours(host)
    assert aged.owner.cluster.status()["warnings"] == []


def look_after_hours(host: Host) -> None:
    assert host.said("systemctl is-active sirikata-updates.timer") == "active"
    host.said("touch --no-create --date=-7hours /run/sirikata-cluster/lists-refreshed")
    host.said("systemctl start sirikata-updates.service")


def let_days_pass(host: Host, days: int) -> None:
    record = "/var/lib/sirikata-updates/own"
    host.said(f"awk '{{ $1 -= {days * DAY}; print }}' {record} >{record}.old && mv {record}.old {record}")
    look_after_hours(host)


def scheduled_commands(name: str) -> list[list[str]]:
    """The arguments of this tool in the page's workflow, for our cluster and its first host."""
    page = (DOCS / "operations/upgrades.md").read_text()
    lines = re.findall(r"^ +- run: sirikata-cluster (.*)", page, re.MULTILINE)
    return [shlex.split(line.replace("guestbook", name).replace("one.example.org", "one")) for line in lines]


def test_what_waits_for_days_raises_one_alert_and_the_scheduled_roll_ends_it(aged: Aged) -> None:
    cluster = aged.owner.cluster
    one, two, three = (aged.rig[host] for host in HOSTS)
    assert aged.site("one").request("/", b"before")[0] == 201
    # The master's host gets a library, as from unattended-upgrades.
    library = one.said("dpkg-query -Wf '${Package} ${db:Status-Status}\\n' 'libssl3*' | grep ' installed'")
    one.said(f"apt-get -qq install --reinstall {library.split()[0]}")
    two.said(_SECURITY_UPDATE)
    three.said(_KERNELS)
    for host in (one, two, three):
        look_after_hours(host)

    status = cluster.status()
    assert "sirikata-proxy" in status["old_libraries"]["node0"]
    assert "haproxy" in status["updates"]["node1"]
    assert "node2" in status["reboots"]
    shown = cluster.ok("cluster.status", "--check").out
    for words in ("security updates wait on", "a reboot waits on", "programs use old libraries on node0"):
        assert words in shown
    assert aged.alerts() == []

    for host in (two, one, three):
        let_days_pass(host, 6)
        eventually(aged.alerts, within=60, what="the receiver gets an alert")
    [alert] = aged.alerts()
    assert alert.startswith("firing updates: node1 has waited 6 days for security updates (")
    assert alert.endswith(f"fab cluster.roll {cluster.name} --upgrade")

    job = aged.owner.colleague("ci")
    for arguments in scheduled_commands(cluster.name):
        job.home.ok(*arguments, timeout=3000)

    status = cluster.status()
    assert (status["updates"], status["reboots"], status["old_libraries"]) == ({}, [], {})
    assert two.said("dpkg-query -Wf '${Version}' haproxy").endswith("+fixed")
    assert two.said("find /var/cache/apt/archives -name '*.deb'") == ""
    kernels = three.said("ls /boot").split()
    assert "vmlinuz-6.1.0-4-test" in kernels
    assert "vmlinuz-6.1.0-1-test" not in kernels
    eventually(lambda: len(aged.alerts()) == 2, within=90, what="the alert is resolved")
    assert aged.alerts() == [alert, "resolved updates: no update is overdue any more"]
    assert [aged.site(host).json()["entries"][0] for host in HOSTS] == ["before"] * 3
    assert job.cluster.ok("cluster.roll", "--upgrade").out.endswith("no changes\n")


@pytest.mark.last
def test_a_host_that_releases_itself_keeps_nothing_of_this(aged: Aged) -> None:
    host = aged.rig["two"]
    look_after_hours(host)
    host.said("rm -rf /srv/mirror /etc/apt/sources.list.d/test.list")
    host.said("sh /var/lib/sirikata-cluster/take-off")
    changes = differences(aged.found["two"], host.listing())
    assert [line for line in changes if re.search("sirikata|puppet|/logrotate| logrotate", line)] == []
    assert host.said("systemctl list-units --all --no-legend 'sirikata-updates*'") == ""
