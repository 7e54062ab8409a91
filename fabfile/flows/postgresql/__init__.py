"""PostgreSQL: a server with a copy on every node and an address that follows the primary."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import backups as backups
    from . import commands as commands
    from . import copies as copies
    from . import password as password
    from . import phase as phase
    from . import restart as restart
    from . import restore as restore
    from . import switch as switch
    from . import views as views


__getattr__ = loader(__name__)
