"""The agent's parameters.  `python -m docs.reference` writes this file from the options of a service."""

DEFAULTS = {
    "user": "root",
    "start_timeout": "60",
    "stop_timeout": "20",
    "stop_signal": "TERM",
}

# A regular expression for the whole value, and the valid values in words.
FORMS = {
    "time_limit": ("[0-9]+", "a number"),
    "port": ("[0-9]+", "a number"),
    "drain_timeout": ("[0-9]+", "a number"),
    "start_timeout": ("0*[1-9][0-9]*", "a number of seconds"),
    "stop_timeout": ("0*[1-9][0-9]*", "a number of seconds"),
    "kill_mode": ("control-group|mixed", "control-group or mixed"),
    "open_files": ("[0-9]+", "a number"),
}
