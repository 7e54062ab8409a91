"""A volume and a Redis on EC2."""

from pathlib import Path

import pytest

from . import test_ec2
from .stores import described

pytestmark = pytest.mark.usefixtures("real_machines")

laboratory = test_ec2.laboratory


def test_instances_of_ec2_keep_the_data_through_a_replacement(
    laboratory: test_ec2.Cloud, tmp_path: Path
) -> None:
    region = laboratory.environment["AWS_DEFAULT_REGION"]
    site = described(laboratory.home, tmp_path, volume=True, redis=True, ec2={"region": region})
    site.up()
    assert site.steps() == []
    assert site.run("keys", 'redis-cli -u "$REDIS_URL" set kept yes').exit == 0
    assert site.run("files", "echo yes | dd of=media/kept conv=fsync").exit == 0

    site.cluster.ok("cluster.nodes.replace", "0", timeout=3000)
    status = site.cluster.status()
    assert [store["state"] for store in (*status["volumes"], *status["redis"])] == ["protected"] * 2
    read = "--command=sudo cat /var/lib/sirikata-volumes/brick/volumes/media/files/kept"
    assert site.cluster.ok("cluster.nodes.ssh", "0", read).out == "yes\n"
    assert site.run("queue", "redis-cli get kept").out == "yes\n"
    site.cluster.ok("down", "--delete-data")
