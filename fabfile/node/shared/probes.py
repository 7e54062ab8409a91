"""A probe that is only a path: /health is that of a URL, and /usr/bin/check that of a program."""

import re

# RFC 3986, 3.3 and 3.4, without the quote.
_URL_PATH = r"/[A-Za-z0-9._~%!$&()*+,;=:@/?-]*"
# The folders that hold programs: hier(7).
_OF_PROGRAMS = r"/(bin|sbin|usr|opt|lib|etc|srv|var|home|root|run|mnt)/"


def may_be_url_path(probe: str) -> bool:
    """Whether a probe is the path of a URL, if its service has a port and no file at that path."""
    return bool(re.fullmatch(_URL_PATH, probe)) and not re.match(_OF_PROGRAMS, probe)
