"""Runs the migration of a deployment once, as the service would run.  Standard input is a Migration."""

import json
import os
import select
import sys

from .. import files, locks, ocf
from ..service import once, runtime
from ..service.parameters import Service, parameter
from ..service.program import STRICT
from ..shared.releases import layout
from ..shared.releases.messages import Migration
from . import jobs


def main(_arguments: list[str]) -> int:
    request: Migration = json.load(sys.stdin)
    once.configure(request["parameters"])
    service = Service(request["service"])
    # A command that loses its connection leaves its migration running, and the repeated one waits here.
    with locks.held(f"/run/sirikata-cluster-migrate-{service.name}.lock"):
        return _migrate(service, request)


def _migrate(service: Service, request: Migration) -> int:
    deployment = request["deployment"].encode()
    # Has the name of the last deployment that was migrated.
    if parameter("release"):
        done = layout.ready_file(service.name, parameter("release"))
    else:
        done = f"{jobs.FOLDER}/migrations/{service.name}/done"
        os.makedirs(os.path.dirname(done), exist_ok=True)

    if files.read_bytes(done) == deployment:
        return 0
    if _is_abandoned():
        return 1

    service.default_variables = request.get("defaults", {})
    job = jobs.Job(f"migrate-{service.name}", request["script"], service.user, service.cwd or "/", {})
    try:
        result = jobs.run_program(job, lambda unit: runtime.prepare(service, unit, STRICT + job.script))
    except ocf.Failed as error:
        print(error)
        return 1
    if result.ok:
        files.replace(done, deployment)
    print(result.out)
    return result.code


def _is_abandoned() -> bool:
    """Whether the command has ended meanwhile, so that nobody would stop the migration."""
    output = select.poll()
    output.register(1, 0)  # errors and hang-ups are always reported
    return bool(output.poll(0))
