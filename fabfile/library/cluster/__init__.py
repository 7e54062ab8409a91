"""`Cluster`: a method for each task on a cluster.  Each module here has the methods of one domain."""

from typing import Any

lazy from invoke.config import Config

from ... import flows
from ...core.report import Report, Silent
from ...effects.ssh.options import ssh_options
from .adhoc import AdhocMethods
from .alerts import AlertMethods
from .clusterfile import FileMethods
from .corosync import CorosyncMethods
from .ec2 import Ec2Methods
from .fencing import FencingMethods
from .lifecycle import LifecycleMethods
from .machines import MachineMethods
from .membership import MembershipMethods
from .metrics import MetricsMethods
from .operators import OperatorMethods
from .postgresql import PostgresqlMethods
from .puppet import PuppetMethods
from .releases import ReleaseMethods
from .services import ServiceMethods
from .sirikata import SirikataMethods
from .software import SoftwareMethods
from .status import StatusMethods
from .volumes import VolumeMethods


class Cluster(
    FileMethods,
    AdhocMethods,
    LifecycleMethods,
    StatusMethods,
    MachineMethods,
    MembershipMethods,
    CorosyncMethods,
    FencingMethods,
    PuppetMethods,
    ServiceMethods,
    ReleaseMethods,
    AlertMethods,
    SoftwareMethods,
    PostgresqlMethods,
    VolumeMethods,
    MetricsMethods,
    SirikataMethods,
    OperatorMethods,
    Ec2Methods,
):
    """A cluster by its name, whether it exists yet or not.

    `report` receives the progress; the default is silent.  `config` is Fabric's configuration for the
    connections (`c.config` of a task).  The cluster's files are in the folder of SIRIKATA_CLUSTER_HOME.
    `lock_wait`: seconds to wait while another process changes it; by default SIRIKATA_CLUSTER_LOCK_WAIT.
    Every method raises NotFound for a cluster that was not created, StoreError while another process changes
    it, and NodeError or NodeFailures for nodes that fail.
    """


def overview(report: Report | None = None, config: Config | None = None) -> list[dict[str, Any]]:
    """Every cluster with its provider, size, running nodes and problem; including unknown clusters on EC2."""
    return flows.overview.overview(report or Silent(), ssh_options(config))


def clusters() -> list[Cluster]:
    """Every cluster with a specification here, by name."""
    return [Cluster(name) for name in flows.session.names()]
