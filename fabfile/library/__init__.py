"""The Python library: `Cluster("demo").up(size=3)`, also used by the tasks.

Each method opens the cluster, makes one call and returns its result.  All locks are taken here.  Errors are
those of core/errors.py, whose texts are complete sentences; nothing is printed.
"""

from typing import TYPE_CHECKING

from ..core.lazy import loader

if TYPE_CHECKING:
    from . import clusterfile as clusterfile
    from . import ec2 as ec2
    from . import local as local
    from . import metrics as metrics
    from . import sirikata as sirikata
    from .cluster import Cluster as Cluster
    from .cluster import clusters as clusters
    from .cluster import overview as overview
    from .clusterfile import read_cluster_file as read_cluster_file
    from .previews import preview as preview

__getattr__ = loader(
    __name__,
    {
        **dict.fromkeys(("Cluster", "clusters", "overview"), ".cluster"),
        "read_cluster_file": ".clusterfile",
        "preview": ".previews",
    },
)
