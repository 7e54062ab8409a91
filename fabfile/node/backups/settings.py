"""Reads what the cluster has told this node about its backups, and what the timer has found."""

import json

from .. import files
from ..shared.backups import SETTINGS_FILE, TIMER, UNIT, Settings

UNITS = (TIMER, UNIT)
# The failures of the timer's last run, by their subjects.
PROBLEMS = "/run/sirikata-backups.json"


def read() -> Settings:
    settings: Settings = json.loads(files.read_bytes(SETTINGS_FILE))
    settings.setdefault("folders", [])  # Puppet may update this program before `up` updates the file
    return settings


def problems() -> dict[str, str]:
    by_subject: dict[str, str] = json.loads(files.read_bytes(PROBLEMS) or b"{}")
    return by_subject
