"""The output of tasks: text or JSON on stdout, progress on stderr.

Most modules are loaded when first used: `fab --list` does not need them.
"""

lazy from . import alerts as alerts
lazy from . import clusters as clusters
lazy from . import corosync as corosync
lazy from . import dry_run as dry_run
lazy from . import lines as lines
lazy from . import postgresql as postgresql
lazy from . import puppet as puppet
lazy from . import services as services
lazy from . import storage as storage
