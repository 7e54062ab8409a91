"""The output of tasks: text or JSON on stdout, progress on stderr.

Most modules are loaded when first used: `fab --list` does not need them.
"""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import alerts as alerts
    from . import clusters as clusters
    from . import corosync as corosync
    from . import dry_run as dry_run
    from . import lines as lines
    from . import postgresql as postgresql
    from . import puppet as puppet
    from . import services as services
    from . import storage as storage


__getattr__ = loader(__name__)
