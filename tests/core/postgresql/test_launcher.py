"""Running databases restart for a new behaviour of Patroni's launcher, and not for its comments."""

import hashlib
import re

from fabfile.core.postgresql.patroni import LAUNCHER_REVISIONS
from fabfile.core.templates import program

# The checksum of the code for which those revisions were last considered.
CONSIDERED = (
    "d78dacadb01e",
    ["lost-standbys", "a1f80072c0d62878ecc97b7dd4073b34bf46f49ae20f1c70d1bd848c8928319c"],
)


def test_a_change_of_the_code_comes_with_a_new_revision() -> None:
    code = re.sub(r'(?ms)^ *""".*?"""|(^| )# [^\n]*', "", program("patroni/launcher.py"))
    checksum = hashlib.sha256("".join(code.split()).encode()).hexdigest()[:12]
    advice = "give each Patroni whose behaviour changes a new value in LAUNCHER_REVISIONS, and update this"
    assert (checksum, list(LAUNCHER_REVISIONS.values())) == CONSIDERED, advice
