"""Access to the nodes: commands, files, credentials, updates."""

lazy from . import charges as charges
lazy from . import commands as commands
lazy from . import transfer as transfer
