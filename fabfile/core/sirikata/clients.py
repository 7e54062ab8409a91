"""The ports at which the clients of a world, such as browsers and their own object hosts, reach it."""

import re
from typing import Final

from ..spec.service import Service
from .arguments import setting

_RUN: Final = "/usr/lib/sirikata-cluster/run "
# That of the first space, and the step to the next one: data/sirikata/presets.yaml.
_FIRST_EXTERNAL: Final = 6667
_STEP: Final = 2


def port(service: Service) -> int:
    """The TCP port for clients of a space, the server map or the CDN; 0 for any other service.

    A space with a tabular map has no port in its command line, so it is taken to have the default.
    """
    if not service.command.startswith(_RUN):
        return 0
    text = ""
    if service.id == "servermap":
        text = setting(service.command, "port")
    elif service.id == "cdn":
        text = setting(service.command, "set").removeprefix("PORT=")
    elif space := re.fullmatch("space([1-9][0-9]{0,2})", service.id):
        default = _FIRST_EXTERNAL + _STEP * (int(space[1]) - 1)
        text = setting(service.command, "server").rpartition(":")[2] or str(default)
    return int(text) if text.isdecimal() else 0
