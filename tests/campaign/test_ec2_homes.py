"""Two homes of one cluster on EC2, and a machine that ends itself when its time is over."""

import json
import shutil
from collections.abc import Iterator

import pytest

from ..integration.lab import eventually, next_step
from ..integration.test_ec2 import NAME, Cloud, other_home
from .ec2 import on_ec2


@pytest.fixture(scope="module")
def cloud(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cloud]:
    """A cluster with a service that was adopted into a second home."""
    with on_ec2(tmp_path_factory.mktemp("cloud"), "--ttl=8h") as (_, made):
        made.home.ok("service.add", NAME, "job", "/usr/bin/sleep 100000")
        shutil.move(made.home.path, other_home(made).path)
        (listed,) = json.loads(made.home.ok("cluster.list", "--json").out)
        made.home.ok(*next_step(listed["problem"]))
        yield made


def test_a_machine_whose_time_is_over_ends_itself(cloud: Cloud) -> None:
    given = cloud.home.ok("up", NAME, "--provider=ec2", "--ttl=4h")
    status = json.loads(cloud.home.ok("cluster.status", NAME, "--json").out)
    assert status["ends"] in given.err
    victim = cloud.nodes()["node2"]
    assert victim["ends"] == status["ends"]
    # As an `up` eight hours before would have done, and nobody since.
    tags = [{"Key": "sirikata-cluster:ends", "Value": "2001-01-31T18:00Z"}]
    cloud.ec2.create_tags(Resources=[victim["id"]], Tags=tags)
    eventually(lambda: "node2" not in cloud.nodes(), within=180, what="node2 has ended")
    eventually(lambda: len(cloud.runs_on("job")) == 1, within=60, what="one of the others runs the service")


def test_a_home_that_lags_behind_is_brought_up_to_date(cloud: Cloud) -> None:
    cloud.home.ok("cluster.nodes.boot", NAME)
    other = other_home(cloud)
    done = other.ok("cluster.nodes.boot", NAME)
    assert "fetched the changes" in done.err and "no changes" in done.err, done
    assert "node2: " in other.ok("cluster.nodes.run", NAME, "hostname").out
