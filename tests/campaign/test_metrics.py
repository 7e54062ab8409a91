"""All tests of the exporters on Debian 12; the integration tests run most of them on Debian 13 only."""

from ..integration.conftest import bookworm as bookworm
from ..integration.test_metrics import *  # noqa: F403  the tests
from ..integration.test_metrics_bookworm import cluster as cluster
