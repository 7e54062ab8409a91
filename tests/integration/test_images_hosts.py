"""Containers on rented hosts, behind the firewall of docs/operations/firewall.md, and on EC2."""

import json
import os
from contextlib import suppress
from pathlib import Path

import pytest

from . import test_ec2
from .lab import Cluster, eventually
from .prometheus import fetch
from .rig import rig
from .stores import FAULTS, Stores
from .test_images import GET, add_notes, answer
from .test_rented import HOSTS, documented_ports
from .wiki import search, wiki

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]  # with a new cluster

laboratory = test_ec2.laboratory


def finds(address: str) -> bool:
    with suppress(OSError):
        return fetch(f"http://{address}:2222/") == "found\n"
    return False


def test_containers_outlive_a_rented_host_and_leave_nothing_behind(tmp_path: Path, suite: str) -> None:
    wanted = [{"name": host, "rented": True, "suite": suite} for host in HOSTS]
    logins = [f"debian@{host}" for host in HOSTS]
    with (
        rig(f"rented-{os.getpid()}", tmp_path / "person", *wanted) as hosts,
        wiki(hosts.owner(tmp_path / "home"), tmp_path, hosts=logins) as site,
    ):
        ports = [*documented_ports(), ("tcp", 2222)]
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in ports), internet=site.registry.address)
        hosts.know(*HOSTS)
        for host in HOSTS:  # the registry is in their internet, which is this machine
            hosts[host].said(f"ip route replace {site.registry.address} via {hosts.gate}")
        site.machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
        site.services["search"]["on"] = 0
        add_notes(site, "RUN echo $WORD >/word")
        site.up()
        assert site.steps() == []
        assert site.said("notes", f"cat /word; {GET} search:7700", "--on=2").split() == ["hello", "found"]

        entrance = site.sites()[1]
        entrance.json("/pages", b"before")
        site.await_well()
        with site.registry.stopped():
            assert FAULTS["power cut"].make(site.victim("node0"))
            eventually(lambda: answer(entrance, "/pages", b"after"), within=90, what="the others take pages")
            eventually(lambda: finds(entrance.address), within=60, what="search has moved")
            FAULTS["power cut"].lift(site.victim("node0"))
            site.await_well()
        pages = site.sites()[0].json("/pages")
        assert {"before", "after"} <= set(pages["rows"]).intersection(pages["files"])
        assert "initial" in pages["rows"]

        site.cluster.ok("down", "--delete-data")
        paths = "/opt/sirikata-cluster /var/lib/containers/sirikata* /run/sirikata-units /usr/bin/podman"
        for host in HOSTS:
            assert hosts[host].ask(f"ls -d {paths} /run/sirikata-backups*; pgrep -l 'slirp|conmon'").out == ""


def test_the_security_group_admits_a_port_that_is_published_later(
    laboratory: test_ec2.Cloud, tmp_path: Path
) -> None:
    service = search(tmp_path)
    published = service.pop("publish")
    region = laboratory.environment["AWS_DEFAULT_REGION"]
    document = {"name": "images", "size": 2, "ec2": {"region": region}, "services": {"search": service}}
    site = Stores(Cluster(laboratory.home, "images"), tmp_path, document)
    site.up()
    service["publish"] = published
    site.up()
    assert site.steps() == []
    machines = json.loads(site.cluster.ok("cluster.nodes.list", "--json").out)
    assert [finds(machine["ssh_host"]) for machine in machines if machine["role"] == "node"] == [True, True]
    site.cluster.ok("down")
