"""The cluster file: read what it names, apply it, and write it."""

lazy from . import apply as apply
lazy from . import init as init
lazy from . import review as review
lazy from . import services_file as services_file
lazy from . import text as text
lazy from . import wanted as wanted
