"""What to write instead of an unknown key.  Most come from the Compose Specification, or are misspelt."""

import difflib
from collections.abc import Collection

from ..errors import shown
from ..services import typed
from ..spec.service_options import WORDS
from . import keys

# A longer list of keys is not read.
_MOST_LISTED = 12
# difflib's default takes `secrets` for a misspelt `users`.
_SIMILARITY = 0.7

_AT_THE_TOP = {
    "version": "The format has no versions: leave it out",
    "secrets": "Name a secret in the service that needs it, as 'secret: API_KEY'",
    "networks": "Services reach each other without it. To confine a container, use 'reaches' and 'internal'",
    "configs": "Name a file in the service that needs it, as 'configs: {/etc/app.conf: ./app.conf}'",
}
_IN_A_SERVICE = {
    "postgres": "For a database, write 'postgresql' instead",
    "ports": "For HTTPS, write 'domain' and 'port'; for other TCP ports, 'publish'",
    "networks": _AT_THE_TOP["networks"],
    "security-opt": "Write 'no-new-privileges: true', or leave it out",
    "tmpfs": "Write its paths in 'scratch', and their size in 'scratch-size'",
    "healthcheck": "Write the probe in 'ready' or 'health', as 'health: http://localhost:8000/'",
    "deploy": "Use 'copies', 'memory' and 'cpu'",
    "container-name": "Containers reach a service by its id: leave it out",
    "restart": "A service that ends is always started again: leave it out",
}


def unknown_key(key: str, known: Collection[str], *, at_the_top: bool = False) -> str:
    """The sentences about a key that is none of the `known` ones."""
    word = keys.word(key.lower())
    if at_the_top and word in _AT_THE_TOP:
        remedy = _AT_THE_TOP[word]
    elif at_the_top and word in WORDS.values() and not _similar(word, known):
        remedy = "It is an option of a service: indent it below its service"
    else:
        remedy = _similar(word, known) or _listed(known)
    return f"unknown key {shown(key)}. {remedy}"


def unknown_option(key: str) -> str:
    """The sentences about a key of a service that typed.option() does not know."""
    word = keys.word(key.lower())
    if word in _IN_A_SERVICE:
        remedy = _IN_A_SERVICE[word]
    elif word in keys.SECTIONS and word != "name" and not typed.similar(word):
        remedy = "It belongs at the top of a cluster file"
    else:
        remedy = _similar(word, WORDS.values()) or "To list the options: fab --help service.add"
    return f"{shown(key)} is not an option of a service. {remedy}"


def _similar(word: str, known: Collection[str]) -> str:
    near = difflib.get_close_matches(word, known, n=1, cutoff=_SIMILARITY)
    return f"Did you mean {near[0]!r}?" if near else ""


def _listed(known: Collection[str]) -> str:
    return f"Known: {', '.join(known)}" if len(known) <= _MOST_LISTED else "To list the keys: fab schema"
