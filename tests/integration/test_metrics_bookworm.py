"""The exporters of Debian 12, whose packages and metrics differ.  tests/campaign runs all their tests."""

from collections.abc import Iterator

import pytest

from . import test_metrics as metrics
from .lab import Cluster

server = metrics.server
with_database = metrics.with_database
with_metrics = metrics.with_metrics
without_exporters = metrics.without_exporters

test_the_installation = (
    metrics.test_an_interrupted_installation_is_completed_and_exporters_listen_only_on_the_cluster_address
)
test_the_exporter_of_a_database = metrics.test_a_new_database_gets_an_exporter_that_is_no_superuser
test_the_metrics_of_the_rules = metrics.test_a_healthy_cluster_has_every_metric_of_the_rules_and_no_alert


@pytest.fixture(scope="module")
def cluster(bookworm: Cluster) -> Iterator[Cluster]:
    yield bookworm
    metrics.remove_database(bookworm)
    bookworm.ok("metrics.off")
