"""Services of a cluster: add, apply, move, remove, status, logs."""

lazy from . import add as add
lazy from . import agents as agents
lazy from . import apply as apply
lazy from . import checks as checks
lazy from . import deploy as deploy
lazy from . import logs as logs
lazy from . import move as move
lazy from . import open as open
lazy from . import remove as remove
lazy from . import run as run
lazy from . import secrets as secrets
lazy from . import stop as stop
lazy from . import views as views
