"""The Python library: `Cluster("demo").up(size=3)`, also used by the tasks.

Each method opens the cluster, makes one call and returns its result.  All locks are taken here.  Errors are
those of core/errors.py, whose texts are complete sentences; nothing is printed.
"""

lazy from . import clusterfile as clusterfile
lazy from . import ec2 as ec2
lazy from . import local as local
lazy from . import metrics as metrics
lazy from . import sirikata as sirikata
lazy from .cluster import Cluster as Cluster
lazy from .cluster import clusters as clusters
lazy from .cluster import overview as overview
lazy from .clusterfile import read_cluster_file as read_cluster_file
lazy from .previews import preview as preview
