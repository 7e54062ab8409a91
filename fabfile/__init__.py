"""sirikata-cluster: every task a user can type (`ns`), and the same from Python (`Cluster`).

For a fabfile of your own: `task` makes tasks whose errors are sentences, as ours are, and `reporter` shows
progress.
"""

from typing import TYPE_CHECKING

from .console import program as program  # first: what fails while the rest is imported is a sentence, too

# isort: split
from invoke.collection import Collection

from .console import hooks as hooks
from .core.errors import (
    ClusterError,
    NodeError,
    NodeFailures,
    NotFound,
    Preflight,
    StoreError,
    Unfinished,
    UsageError,
)
from .core.lazy import loader
from .node.shared.contract import VERSION
from .tasks import (
    adhoc,
    alerts,
    cluster,
    clusterfile,
    corosync,
    dashboard,
    ec2,
    fencing,
    local,
    machines,
    metrics,
    operators,
    postgresql,
    puppet,
    resources,
    secrets,
    services,
    sirikata,
    software,
    task,
    up,
    volumes,
)
from .tasks.show.progress import reporter

if TYPE_CHECKING:
    from .core.consent import Consent
    from .core.preview import Preview, Step
    from .core.spec.alerts import Alert
    from .core.spec.ec2 import Ec2Options
    from .core.spec.host import Host
    from .core.spec.service import Service
    from .library import Cluster, clusters, preview, read_cluster_file

__version__ = VERSION

__getattr__ = loader(
    __name__,
    {
        **dict.fromkeys(("Cluster", "clusters", "preview", "read_cluster_file"), ".library"),
        **dict.fromkeys(("Preview", "Step"), ".core.preview"),
        "Consent": ".core.consent",
        "Alert": ".core.spec.alerts",
        "Ec2Options": ".core.spec.ec2",
        "Host": ".core.spec.host",
        "Service": ".core.spec.service",
    },
)


def __dir__() -> list[str]:
    """Also what was not used yet: for people who look at it, and for the completion of a prompt."""
    return sorted({*globals(), *__all__})


cluster_tasks = Collection.from_module(cluster)
cluster_tasks.add_collection(Collection.from_module(machines, name="nodes"))
cluster_tasks.add_collection(corosync.members)
cluster_tasks.add_task(dashboard.dashboard)  # type: ignore[arg-type]  # `task` keeps a function's type

ns = Collection(
    up.up,
    up.down,
    clusterfile.init,
    clusterfile.plan,
    clusterfile.schema,
    adhoc,
    alerts,
    cluster_tasks,
    corosync,
    corosync.quorum,
    ec2,
    fencing,
    local,
    metrics,
    operators,
)
ns.add_collection(Collection.from_module(postgresql))
ns.add_collection(Collection.from_module(puppet))
ns.add_collection(Collection.from_module(resources, name="resource"))
ns.add_collection(Collection.from_module(services, name="service"))
ns.add_collection(Collection.from_module(secrets))
ns.add_collection(Collection.from_module(volumes, name="volume"))
for collection in (sirikata.collection(), *software.collections()):
    ns.add_collection(collection)

__all__ = [
    "Alert",
    "Cluster",
    "ClusterError",
    "Consent",
    "Ec2Options",
    "Host",
    "NodeError",
    "NodeFailures",
    "NotFound",
    "Preflight",
    "Preview",
    "Service",
    "Step",
    "StoreError",
    "Unfinished",
    "UsageError",
    "clusters",
    "ns",
    "preview",
    "read_cluster_file",
    "reporter",
    "task",
]
