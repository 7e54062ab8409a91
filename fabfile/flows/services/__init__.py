"""Services of a cluster: add, apply, move, remove, status, logs."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import add as add
    from . import agents as agents
    from . import apply as apply
    from . import checks as checks
    from . import deploy as deploy
    from . import logs as logs
    from . import move as move
    from . import open as open
    from . import remove as remove
    from . import run as run
    from . import secrets as secrets
    from . import stop as stop
    from . import views as views


__getattr__ = loader(__name__)
