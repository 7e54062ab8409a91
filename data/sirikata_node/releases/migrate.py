"""Runs the migration of a deployment once, as the service would run.

Standard input is JSON: the `service`, the `parameters` of its agent, the `script`, and the `deployment`.
"""

import fcntl
import json
import os
import sys

from .. import files, ocf
from ..service.parameters import Service, parameter
from . import jobs, layout


def main(_arguments: list[str]) -> int:
    request = json.load(sys.stdin)
    for name, value in request["parameters"].items():
        os.environ[f"OCF_RESKEY_{name}"] = value
    service = Service(request["service"])
    ready = layout.ready_file(service.name, parameter("release"))
    deployment = request["deployment"].encode()

    # An interrupted command leaves its migration running, and the repeated command waits here for it.
    lock = os.open(os.path.dirname(ready), os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    if files.read_bytes(ready) == deployment:
        return 0

    try:
        variables = service.variables()
    except ocf.Failed as error:
        print(error)
        return 1
    job = jobs.Job(f"migrate-{service.name}", request["script"], service.user, service.cwd, variables)
    result = jobs.run_job(job, {"ReadOnlyPaths": service.release_folder})
    if result.ok:
        files.replace(ready, deployment)
    print(result.out)
    return result.code
