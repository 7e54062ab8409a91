"""The membership of a running cluster: nodes join, leave and are replaced; its quorum device."""

lazy from . import add as add
lazy from . import release as release
lazy from . import remove as remove
lazy from . import replace as replace
lazy from . import roll as roll
