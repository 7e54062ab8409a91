"""What `fab service.run` does on the node.

service.run start TOKEN       runs the request saved under that token: the `service`, the `parameters`
                              of its agent, the `command`, and whether it `enters` the running container
service.run interrupt TOKEN   sends that command the signal of Ctrl-C
"""

import json
import os
import sys

from .. import files, ocf
from ..commands import run
from ..containers.layout import REQUEST
from ..schedule import job
from . import once
from .neighbours import neighbours
from .parameters import Service, parameter, unit_folder


def main(arguments: list[str]) -> int:
    action, token = arguments
    unit = f"sirikata-run-{token}.service"
    if action == "interrupt":
        whom = "main" if os.path.exists(f"{unit_folder(unit)}/{REQUEST}") else "all"
        run("systemctl", "kill", "--signal=INT", f"--kill-who={whom}", "--", unit)
        return 0

    path = f"/run/sirikata-cluster/request-{token}"
    request = json.loads(files.read_text(path))
    os.unlink(path)
    once.configure(request["parameters"])
    service = Service(request["service"])
    service.default_variables = request.get("defaults", {})
    try:
        if request.get("enters"):
            return once.enter([*neighbours(service), service][0], unit, request["command"])
        if parameter("schedule") and not request["command"]:
            return job.run_now(service, unit)
        with once.holding_release(service):
            return once.execute(service, unit, request["command"], attached=True)
    except (ocf.Failed, OSError) as error:
        print(f"{service.name}: {error}", file=sys.stderr)
        return error.code if isinstance(error, once.Killed) else 1
