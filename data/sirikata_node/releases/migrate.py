"""Runs the migration of a deployment once, as the service would run.

Standard input is JSON: the `service`, the `parameters` of its agent, the `script`, and the `deployment`.
"""

import fcntl
import json
import os
import sys

from .. import files, ocf
from ..service import once
from ..service.parameters import Service, parameter
from . import jobs, layout


def main(_arguments: list[str]) -> int:
    request = json.load(sys.stdin)
    once.configure(request["parameters"])
    service = Service(request["service"])
    deployment = request["deployment"].encode()
    # Has the name of the last deployment that was migrated.
    if parameter("release"):
        done = layout.ready_file(service.name, parameter("release"))
    else:
        done = f"{jobs.FOLDER}/migrations/{service.name}/done"
        os.makedirs(os.path.dirname(done), exist_ok=True)

    # An interrupted command leaves its migration running, and the repeated command waits here for it.
    lock = os.open(os.path.dirname(done), os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    if files.read_bytes(done) == deployment:
        return 0

    try:
        variables = service.variables()
    except ocf.Failed as error:
        print(error)
        return 1
    job = jobs.Job(f"migrate-{service.name}", request["script"], service.user, service.cwd or "/", variables)
    result = jobs.run_job(job, {"ReadOnlyPaths": service.release_folder} if service.release_folder else {})
    if result.ok:
        files.replace(done, deployment)
    print(result.out)
    return result.code
