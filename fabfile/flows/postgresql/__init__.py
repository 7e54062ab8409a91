"""PostgreSQL: a server with a copy on every node and an address that follows the primary."""

lazy from . import backups as backups
lazy from . import commands as commands
lazy from . import copies as copies
lazy from . import copying as copying
lazy from . import password as password
lazy from . import phase as phase
lazy from . import restart as restart
lazy from . import restore as restore
lazy from . import switch as switch
lazy from . import views as views
