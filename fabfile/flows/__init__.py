"""The recipes: each reads as the steps that an administrator would take.

Modules are loaded when first used, so that `fab --list` does not pay for SSH, templates and validation.
"""

lazy from . import adhoc as adhoc
lazy from . import adopt as adopt
lazy from . import alerts as alerts
lazy from . import audit as audit
lazy from . import backups as backups
lazy from . import checkup as checkup
lazy from . import cluster as cluster
lazy from . import clusterfile as clusterfile
lazy from . import corosync as corosync
lazy from . import dashboard as dashboard
lazy from . import data as data
lazy from . import ec2 as ec2
lazy from . import fence_drill as fence_drill
lazy from . import fencing as fencing
lazy from . import inventory as inventory
lazy from . import local as local
lazy from . import loop as loop
lazy from . import machines as machines
lazy from . import maintenance as maintenance
lazy from . import membership as membership
lazy from . import metrics as metrics
lazy from . import node_types as node_types
lazy from . import nodes as nodes
lazy from . import operators as operators
lazy from . import overview as overview
lazy from . import pacemaker as pacemaker
lazy from . import policies as policies
lazy from . import postgresql as postgresql
lazy from . import puppet as puppet
lazy from . import receivers as receivers
lazy from . import releases as releases
lazy from . import rotation as rotation
lazy from . import services as services
lazy from . import session as session
lazy from . import settings as settings
lazy from . import sirikata as sirikata
lazy from . import software as software
lazy from . import status as status
lazy from . import storage as storage
lazy from . import switches as switches
lazy from . import team as team
lazy from . import up as up
lazy from . import upgrades as upgrades
lazy from . import volumes as volumes
lazy from . import watch as watch
