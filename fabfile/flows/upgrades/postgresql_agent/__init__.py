"""Convert a database that the agent `ocf:sirikata:postgresql` runs to one that Patroni runs.

Only the primary's data is trusted: that agent lets a standby diverge unnoticed.  So one standby is cloned
first, both servers restart under Patroni, and then the other standbys are re-created one at a time.

`up` takes phase.py.  The commands that change a database come here through flows/postgresql/guard.py.
"""

lazy from . import steps as steps
