"""Convert a database that the agent `ocf:sirikata:postgresql` runs to one that Patroni runs.

Only the primary's data is trusted: that agent lets a standby diverge unnoticed.  So one standby is cloned
first, both servers restart under Patroni, and then the other standbys are re-created one at a time.
"""

from .state import is_complete, is_handing_over, is_left_alone, is_unconverted
from .steps import convert, convert_database, convert_first

__all__ = [
    "convert",
    "convert_database",
    "convert_first",
    "is_complete",
    "is_handing_over",
    "is_left_alone",
    "is_unconverted",
]
