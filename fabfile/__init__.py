"""sirikata-cluster: every task a user can type (`ns`), and the same from Python (`Cluster`).

For a fabfile of your own: `task` makes tasks whose errors are sentences, as ours are, and `reporter` shows
progress.
"""

import sys

# An older Python would end with a SyntaxError in the first module, so this file keeps to its syntax.
if sys.version_info < (3, 15):
    sys.exit(
        f"sirikata-cluster needs Python 3.15 or later, and this is {sys.version.split()[0]}. "
        "Install it again with that: python3.15 -m venv --clear .venv"
    )

# Loaded on first use (PEP 810), which keeps the start of a command fast.
__lazy_modules__ = [
    f"{__name__}.{module}"
    for module in ("core.consent", "core.spec.alerts", "core.spec.ec2", "core.spec.host", "library")
]

from .console import program as program  # first: what fails while the rest is imported is a sentence, too

# isort: split
from invoke.collection import Collection

from .console import hooks as hooks
from .core.consent import Consent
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
from .core.preview import Preview, Step
from .core.spec.alerts import Alert
from .core.spec.ec2 import Ec2Options
from .core.spec.host import Host
from .core.spec.service import Service
from .library import Cluster, clusters, preview, read_cluster_file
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

__version__ = VERSION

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
