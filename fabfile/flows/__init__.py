"""The recipes: each reads as the steps that an administrator would take.

Modules are loaded when first used, so that `fab --list` does not pay for SSH, templates and validation.
"""

from typing import TYPE_CHECKING

from ..core.lazy import loader

if TYPE_CHECKING:
    from . import adhoc as adhoc
    from . import adopt as adopt
    from . import alerts as alerts
    from . import audit as audit
    from . import backups as backups
    from . import checkup as checkup
    from . import cluster as cluster
    from . import clusterfile as clusterfile
    from . import corosync as corosync
    from . import dashboard as dashboard
    from . import data as data
    from . import ec2 as ec2
    from . import fence_drill as fence_drill
    from . import fencing as fencing
    from . import inventory as inventory
    from . import local as local
    from . import loop as loop
    from . import machines as machines
    from . import maintenance as maintenance
    from . import membership as membership
    from . import metrics as metrics
    from . import node_types as node_types
    from . import nodes as nodes
    from . import operators as operators
    from . import overview as overview
    from . import pacemaker as pacemaker
    from . import policies as policies
    from . import postgresql as postgresql
    from . import puppet as puppet
    from . import receivers as receivers
    from . import releases as releases
    from . import rotation as rotation
    from . import services as services
    from . import session as session
    from . import settings as settings
    from . import sirikata as sirikata
    from . import software as software
    from . import status as status
    from . import storage as storage
    from . import switches as switches
    from . import team as team
    from . import up as up
    from . import upgrades as upgrades
    from . import volumes as volumes
    from . import watch as watch


__getattr__ = loader(__name__)
