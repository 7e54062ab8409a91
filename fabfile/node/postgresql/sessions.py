"""The settings of our own sessions, which the user's limits for applications must not end.

templates/postgresql/server.sh has the same for scripts.  "Statement Behavior" in PostgreSQL's manual.
"""

# The limits, with the first version of PostgreSQL that we run and that knows each.
_TIMEOUTS = {
    "statement_timeout": 15,
    "lock_timeout": 15,
    "idle_session_timeout": 15,
    "idle_in_transaction_session_timeout": 15,
    "transaction_timeout": 17,
}


def options(version: int) -> str:
    """The value of PGOPTIONS.  It overrides the settings of the server, the database and the role."""
    unlimited = [f"-c {name}=0" for name, since in _TIMEOUTS.items() if version >= since]
    return " ".join([*unlimited, "-c default_transaction_read_only=off"])
