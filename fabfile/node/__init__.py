"""The programs that run on nodes.

They use the standard library of Python 3.11 and nothing else.  A program is a module with a function
`main(arguments: list[str]) -> int`; `/usr/lib/sirikata-cluster/launch MODULE [ARGUMENT]...` runs it.
Puppet installs every module in this folder as the package `sirikata_node` (manifests/python.pp), so they
import each other by relative names, and nothing from outside.
"""

# The modules of the programs that are launched by another name.  These names stand in installed units, and
# every version of the tool and of the nodes knows them.
MODULES = {
    "dbadmin.memory": "postgresql.memory",
    "dbadmin.program": "postgresql.program",
    "events.probes": "events.probing.probes",
    "events.send": "events.sending.send",
    "patroni.admin": "postgresql.patroni.admin",
    "patroni.data": "postgresql.patroni.data",
    "patroni.monitor": "postgresql.patroni.monitor",
    "patroni.ports": "postgresql.patroni.ports",
}
