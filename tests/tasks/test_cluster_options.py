"""The options of a cluster, from the command line to its specification."""

import pytest

from fabfile import Cluster

from .conftest import Fab


def test_a_space_may_follow_a_comma(fab: Fab) -> None:
    done = fab("cluster.create", "web", "3", "own", "k", "--region=eu-west-1", "--types=t3.large, m5.large")
    assert done.returncode == 0, done
    assert Cluster("web").spec().ec2.types == ("t3.large", "m5.large")
    assert fab("adhoc.create", "own", "--host=db1", "--jump=gate1, me@gate2").returncode == 0
    assert Cluster("own").spec().hosts[0].jump == "gate1,me@gate2"


@pytest.mark.parametrize("option", ["--link=potato", "--ttl=8h", "--size=many"])
def test_up_creates_no_cluster_with_an_invalid_option(fab: Fab, option: str) -> None:
    done = fab("up", "demo", option)
    assert done.returncode == 2
    assert option.partition("=")[0] in done.stderr
    assert not Cluster("demo").exists
