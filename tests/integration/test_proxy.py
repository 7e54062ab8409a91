"""The proxy: services by name on every node, and changes that drop no request."""

import hashlib
import json
import os
import socket
import ssl
import time
from base64 import b64encode
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from http.client import HTTPConnection
from uuid import UUID

import pytest

from .guestbook import ask
from .lab import call, eventually, machine
from .mirrored import DOMAIN, Mirrored, mirrored
from .web import Site, load
from .workers import processes, shares

HEALTH = "/.well-known/sirikata-cluster/health"
GOING_AWAY = b"\x88\x02\x03\xe9"
NODES = {"node0", "node1", "node2"}


@pytest.fixture(scope="module")
def shop(real_machines: None, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mirrored]:
    with mirrored(tmp_path_factory.mktemp("proxy"), suite) as operator:
        yield operator


@pytest.fixture(scope="module")
def sites(shop: Mirrored) -> list[Site]:
    return shop.sites()


@contextmanager
def service(shop: Mirrored, service_id: str, port: int, *options: str) -> Iterator[None]:
    command = f"/usr/bin/python3 app.py {port} {service_id}"
    shop.cluster.ok("service.add", service_id, command, f"--source={shop.folder}/mirror", *options)
    try:
        yield
    finally:
        shop.cluster.ok("service.remove", service_id)


def plain(site: Site, path: str) -> tuple[int, str]:
    """The status and the location of a request without TLS."""
    with closing(HTTPConnection(site.address, timeout=10)) as connection:
        connection.request("GET", path, headers={"Host": site.name})
        response = connection.getresponse()
        return response.status, response.getheader("Location", "")


def answering(site: Site) -> set[str]:
    """The nodes whose ready copies get some requests that all stay open."""
    nodes = set()
    with ExitStack() as stack:
        for _ in range(6):
            connection = stack.enter_context(closing(site.connect()))
            connection.request("GET", "/events")
            stream = stack.enter_context(connection.getresponse())
            assert stream.status == 200
            nodes.add(stream.headers["Node"])
    return nodes


def test_every_node_serves_each_name_from_all_copies(shop: Mirrored, sites: list[Site]) -> None:
    moving = replace(sites[0], address=shop.cluster.spec()["proxy_ip"])
    assert [site.json()["node"] for site in sites] == sorted(NODES)
    for site in (*sites, moving, replace(moving, name="www.example.org")):
        assert answering(site) == NODES
        assert plain(site, "/cart?item=1") == (308, f"https://{site.name}/cart?item=1")
        assert plain(site, HEALTH)[0] == 200
    assert sites[0].request(Host="other.example.org")[0] == 404
    assert shop.steps() == []
    assert shop.colleague("bob").steps() == []


def test_up_ends_with_the_url_and_this_host_needs_no_dns(shop: Mirrored) -> None:
    preview = shop.cluster.ok("service.open", "web", "--print").out.strip()
    assert shop.up().out.endswith(f"web: https://{DOMAIN}\n  on this host, without DNS: {preview}\n")
    assert ["host", DOMAIN] in ask(preview)["headers"]


def test_a_client_cannot_forge_the_forwarded_headers(shop: Mirrored, sites: list[Site]) -> None:
    forged = ["X-Forwarded-For", "X_Forwarded_For", "X-Forwarded-Proto", "X-Forwarded-Prefix", "Forwarded"]
    forged += ["X-Real-IP", "X-Sirikata-Service", "X-Request-Id"]
    headers = sites[0].json(**dict.fromkeys(forged, "forged"))["headers"]
    received = {name: value for name, value in headers if name.startswith(("x", "forwarded"))}
    assert str(UUID(received.pop("x-request-id"))) in shop.cluster.ok("service.logs", "web", "--access").out
    assert received == {
        "x-forwarded-for": sites[0].address.rpartition(".")[0] + ".1",
        "x-forwarded-proto": "https",
        "x-forwarded-port": "443",
        "x-forwarded-host": DOMAIN,
    }


def test_it_carries_http2_event_streams_and_large_uploads(sites: list[Site], suite: str) -> None:
    site = sites[0]
    curl = ["curl", "-sk", "--noproxy", "*", "--resolve", f"{DOMAIN}:443:{site.address}", "-o", "/dev/null"]
    answer = call([*curl, "-w", "%{http_version} %{http_code}", f"https://{DOMAIN}/"]).out
    assert answer == ("1.1 200" if suite == "bookworm" else "2 200")

    with closing(site.connect()) as connection:
        connection.request("GET", "/events")
        assert connection.getresponse().readline() == b"data: first\n"

    upload = os.urandom(50 << 20)
    assert site.json("/", upload)["sha256"] == hashlib.sha256(upload).hexdigest()


def test_the_port_between_the_nodes_needs_the_clusters_certificate(sites: list[Site]) -> None:
    context = ssl.create_default_context(cadata=sites[0].authority)
    connection = socket.create_connection((sites[0].address, 12443), timeout=10)
    with context.wrap_socket(connection, server_hostname="proxy.invalid") as stranger:
        stranger.sendall(b"GET / HTTP/1.0\r\nX-Sirikata-Service: web\r\n\r\n")
        with pytest.raises((ssl.SSLError, ConnectionResetError)):
            stranger.recv(1)


def test_a_path_leads_to_another_service_which_runs_on_one_node(shop: Mirrored, sites: list[Site]) -> None:
    cluster = shop.cluster
    with load(sites, slow=False) as web, service(shop, "api", 8001, f"--domain={DOMAIN}/api", "--port=8001"):
        for site in sites:
            owners = [site.json(path)["service"] for path in ("/api", "/api/orders?x=1", "/apis", "/")]
            assert owners == ["api", "api", "web", "web"]
        requests = cluster.ok("service.logs", "api", "--access").out
        assert requests.count(f"GET {DOMAIN}/api/orders 200") == 3
        assert "/apis" not in requests

        cluster.machine(0).said("crm_resource --resource api --meta -p target-role -v Stopped")
        cluster.machine(0).said("crm_resource --wait")
        began = time.monotonic()
        assert sites[0].request("/api")[0] == 503
        assert time.monotonic() - began < 1
    assert web.failures == []


def test_a_file_adds_sticky_sessions_a_wildcard_a_redirection_and_a_trusted_proxy(
    shop: Mirrored, sites: list[Site]
) -> None:
    original = shop.file.read_text()
    this_host = sites[0].address.rpartition(".")[0] + ".1"
    keys = '"*.example.net"]\n    redirect-from: www.example.org\n    sticky: true'
    shop.edit("www.example.org]", keys)
    shop.edit("services:", f"trusted-proxies: [{this_host}]\nservices:")
    try:
        with load(sites, slow=False) as result:
            shop.up()
        assert result.failures == []
        assert shop.steps() == []

        assert {site.json(Cookie="sirikata-web=node1")["node"] for site in sites * 2} == {"node1"}
        assert replace(sites[0], name="alice.example.net").json()["service"] == "web"
        assert replace(sites[0], name="www.example.org").request()[0] == 308
        headers = sites[0].json(**{"X-Forwarded-For": "192.0.2.7"})["headers"]
        assert ["x-forwarded-for", "192.0.2.7"] in headers

        exported = shop.cluster.ok("cluster.export").out
        for word in ("*.example.net", "redirect-from", "sticky: true", "trusted-proxies"):
            assert word in exported
    finally:
        shop.file.write_text(original)
        shop.up()
    assert answering(replace(sites[0], name="www.example.org")) == NODES


def test_a_file_guards_a_running_service_and_its_password_stands_nowhere(
    shop: Mirrored, sites: list[Site]
) -> None:
    cluster = shop.cluster
    original = shop.file.read_text()
    invocation = "systemctl show --value --property=InvocationID sirikata-service-web"
    before = cluster.machine(0).said(invocation)

    def statuses(login: str) -> set[int]:
        header = f"Basic {b64encode(login.encode()).decode()}"
        return {site.request(Authorization=header)[0] for site in sites}

    def set_login(login: str) -> int:
        (shop.folder / "login").touch(mode=0o600)
        (shop.folder / "login").write_text(login)
        return cluster.fab("secrets.set", "LOGIN", f"--file={shop.folder}/login").exit

    (shop.folder / "sorry.html").write_text("<h1>Sorry</h1>")
    shop.edit("port: 8000", "port: 8000\n    password: LOGIN\n    error-page: sorry.html")
    try:
        assert set_login("alice:first-sesame") == 0
        shop.up()
        assert (statuses("alice:guess"), statuses("alice:first-sesame")) == ({401}, {200})
        assert shop.steps() == []
        assert shop.colleague("carol").steps() == []

        assert set_login("no colon") == 2
        assert set_login("alice:second-sesame") == 0
        assert (statuses("alice:first-sesame"), statuses("alice:second-sesame")) == ({401}, {200})
        places = "/etc/sirikata-cluster /var/lib/sirikata-cluster /var/lib/pacemaker /run/sirikata* /var/log"
        assert cluster.machine(0).sudo(f"grep -rlsD skip -e '-sesam[e]' {places}").out == ""

        (shop.folder / "sorry.html").write_text("<h1>Back at noon</h1>")
        shop.edit("password: LOGIN", "allow-from: 192.0.2.0/24")
        shop.up()
        assert statuses("alice:second-sesame") == {403}
        shop.edit("allow-from: 192.0.2.0/24", "rate-limit: 100/s")
        shop.up()
        assert cluster.machine(0).said(invocation) == before
        cluster.ok("service.stop", "web")
        assert {site.request() for site in sites} == {(503, b"<h1>Back at noon</h1>")}
    finally:
        shop.file.write_text(original)
        shop.up()
    eventually(lambda: answering(sites[0]) == NODES, within=20, what="all copies serve")


def test_a_request_that_has_reached_a_copy_is_never_repeated(shop: Mirrored, sites: list[Site]) -> None:
    assert sites[0].request("/busy", b"")[0] == 503
    for site, body in zip(sites, (None, b""), strict=False):
        assert site.request("/crash", body)[0] == 502
        assert [site.request()[0] for site in sites * 3] == [200] * 9
        eventually(lambda: answering(sites[0]) == NODES, within=20, what="the copy is back")
    assert shop.cluster.ok("service.logs", "web", "--lines=2000").out.count("about to crash") == 2
    shop.cluster.ok("service.cleanup", "web")


def test_a_copy_that_fails_its_probe_gets_no_requests(shop: Mirrored, sites: list[Site]) -> None:
    shop.cluster.machine(1).said("touch /run/unready")
    try:
        for site in sites:
            eventually(lambda at=site: "node1" not in answering(at), within=10, what="node1 gets none")
    finally:
        shop.cluster.machine(1).said("rm /run/unready")
    eventually(lambda: answering(sites[0]) == NODES, within=10, what="node1 gets requests again")


def test_copies_that_all_fail_their_probes_keep_serving(shop: Mirrored, sites: list[Site]) -> None:
    cluster = shop.cluster
    with load(sites, slow=False) as result:
        cluster.ok("cluster.nodes.run", "sudo touch /run/unready")
        try:
            eventually(
                lambda: "requests all the same" in cluster.ok("cluster.timeline").out,
                within=90,
                what="an alert",
            )
            # These copies take turns, so a few requests among those of the load may all miss one.
            enough = len(result.answers) + 100
            eventually(lambda: len(result.answers) >= enough, within=30, what="100 more answers")
            assert {answer["node"] for answer in result.answers[-100:]} == NODES
        finally:
            cluster.ok("cluster.nodes.run", "sudo rm /run/unready")
        eventually(lambda: cluster.status()["problems"] == [], within=60, what="all copies are ready")
    assert result.failures == []


def test_a_good_deployment_a_broken_one_and_a_rollback_drop_no_request(
    shop: Mirrored, sites: list[Site]
) -> None:
    first = sites[0].json()["version"]
    with load(sites) as result:
        second = shop.next_version()
        shop.up()
        assert {site.json()["version"] for site in sites * 3} == {second}

        shop.next_version("import missing")
        assert "No module named 'missing'" in shop.fab("up").err
        shop.cluster.ok("service.rollback", "web")
    assert result.failures == []
    assert {answer["version"] for answer in result.answers} == {first, second}
    assert set(result.endings) == {GOING_AWAY}
    shop.next_version()
    shop.up("--yes")


def test_a_restart_a_standby_and_a_roll_drop_no_request(shop: Mirrored, sites: list[Site]) -> None:
    cluster = shop.cluster
    invocation = "systemctl show --value --property=InvocationID sirikata-service-web"
    before = {cluster.machine(index).said(invocation) for index in range(3)}
    with load(sites) as result:
        cluster.ok("service.restart", "web")
        assert before.isdisjoint(cluster.machine(index).said(invocation) for index in range(3))

        cluster.ok("cluster.nodes.standby", "1")
        assert answering(sites[1]) == {"node0", "node2"}
        cluster.ok("cluster.nodes.standby", "1", "--off")
        cluster.ok("cluster.roll", "--restart")
    assert result.failures == []
    assert cluster.status()["foreign"] == []


def test_after_a_power_cut_the_others_stop_sending_to_the_node_within_two_seconds(
    shop: Mirrored, sites: list[Site]
) -> None:
    moving = replace(sites[0], address=shop.cluster.spec()["proxy_ip"])
    [lost] = [i for i in range(3) if f" {moving.address}/" in shop.cluster.machine(i).said("ip -o address")]
    others = [site for index, site in enumerate(sites) if index != lost]
    try:
        with load(others, slow=False) as result:
            assert machine("off", shop.cluster.id, f"node{lost}").exit == 0
            cut = time.monotonic()
            answered = len(result.answers)
            eventually(lambda: len(result.answers) > answered + 500, within=10, what="500 more answers")
        assert [failure for sent, failure in result.failures if sent > cut + 2] == []
        assert Counter(answer["node"] for answer in result.answers[-100:]).keys() == NODES - {f"node{lost}"}

        def is_reached() -> bool:
            return call(["bash", "-c", f"timeout 1 bash -c ': >/dev/tcp/{moving.address}/443'"]).exit == 0

        eventually(is_reached, within=20, what="the proxy's address has moved")
    finally:
        shop.up()
    eventually(lambda: answering(moving) == NODES, within=10, what="all copies serve")


def test_a_number_of_copies_spreads_changes_deploys_and_returns_after_a_power_cut(
    shop: Mirrored, sites: list[Site]
) -> None:
    cluster = shop.cluster
    original = shop.file.read_text()

    def scale(web: int, workers: int) -> None:
        worker = f"  worker: {{extends: web, command: /usr/bin/sleep infinity, copies: {workers}}}\n"
        shop.file.write_text(original.replace("copies: all", f"copies: {web}") + worker)
        shop.up("--yes")

    try:
        with load(sites, slow=False) as result:
            three = processes(cluster, "web")
            scale(2, 2)
            two = processes(cluster, "worker")
            assert shares(two) == shares(processes(cluster, "web")) == [1, 1]
            assert processes(cluster, "web") < three
            scale(2, 6)
            six = processes(cluster, "worker")
            assert (two < six, shares(six)) == (True, [2, 2, 2])
            scale(2, 5)
            assert two < processes(cluster, "worker") < six

            version = shop.next_version()
            shop.up()
            assert {site.json()["version"] for site in sites * 3} == {version}
            assert six.isdisjoint(processes(cluster, "worker"))
            shop.next_version("import missing")
            assert "No module named 'missing'" in shop.fab("up").err
            cluster.ok("service.restart", "web")
        assert result.failures == []

        lost, _ = min(processes(cluster, "web"))
        others = {0, 1, 2} - {lost}
        assert machine("off", cluster.id, f"node{lost}").exit == 0
        eventually(
            lambda: [len(processes(cluster, name, others)) for name in ("web", "worker")] == [2, 5],
            within=60,
            what="the numbers of copies have returned",
        )
    finally:
        shop.next_version()
        shop.file.write_text(original)
        cluster.ok("up")
        shop.up("--yes")
    assert cluster.status()["foreign"] == []


def test_a_stopped_proxy_and_an_edited_file_are_named_and_repaired(shop: Mirrored, sites: list[Site]) -> None:
    cluster = shop.cluster
    cluster.machine(0).said("systemctl stop sirikata-proxy-sync.timer sirikata-proxy")
    cluster.machine(1).said("systemctl stop sirikata-proxy-sync.timer")
    cluster.machine(1).said("echo nonsense >/etc/sirikata-cluster/proxy/haproxy.cfg")
    assert any("the proxy of node0 does not respond" in problem for problem in cluster.status()["problems"])
    steps = [(step["subject"], step["action"]) for step in shop.steps()]
    assert steps == [("node0", "start the proxy"), ("node1", "reload the proxy")]
    shop.up()
    eventually(lambda: answering(sites[0]) == NODES, within=5, what="all copies serve")


def test_metrics_include_the_proxy(shop: Mirrored, sites: list[Site]) -> None:
    shop.cluster.ok("metrics.on")
    try:
        with closing(HTTPConnection(sites[0].address, 9101, timeout=10)) as connection:
            connection.request("GET", "/metrics")
            assert b'haproxy_backend_active_servers{proxy="forward:web"} 3' in connection.getresponse().read()
        assert f"{sites[0].address}:9101" in shop.cluster.ok("metrics.config").out
    finally:
        shop.cluster.ok("metrics.off")


def test_a_client_of_an_address_is_reset_when_that_moves(shop: Mirrored) -> None:
    cluster = shop.cluster
    options = ("--address=auto", "--env=LISTEN=0.0.0.0", "--ready=tcp:8002", "--copies=all")
    with service(shop, "plain", 8002, *options):
        address = json.loads(cluster.ok("service.status", "plain", "--json").out)["address"]
        holder = ask(f"http://{address}/")["node"]
        with closing(HTTPConnection(address, timeout=60)) as connection:
            connection.request("GET", "/events")
            stream = connection.getresponse()
            cluster.machine(holder).said("attrd_updater --name=sirikata-ready-plain --delete")
            with pytest.raises(ConnectionResetError):
                stream.read()
        eventually(lambda: ask(f"http://{address}/"), within=5, what="the address answers again")


@pytest.mark.last
def test_the_proxy_goes_with_the_last_domain_and_is_refused_where_its_port_is_taken(shop: Mirrored) -> None:
    cluster = shop.cluster
    address = cluster.spec()["proxy_ip"]
    cluster.ok("service.remove", "web")
    assert [cluster.machine(index).sudo("pgrep haproxy").exit for index in range(3)] == [1] * 3
    assert address not in cluster.machine(0).said("cibadmin --query --scope configuration")

    cluster.machine(2).said("systemd-run --unit=other python3 -m http.server 80")
    eventually(lambda: cluster.machine(2).said("ss -Hltn sport = :80"), within=5, what="it listens")
    for task in ("plan", "up"):
        refused = shop.fab(task, *(["--yes"] if task == "up" else []))
        assert refused.exit == 2, refused
        assert "the proxy needs port 80, which python3 uses on node2" in refused.err
    assert cluster.spec()["services"] == []
