"""The operations of the resource agent for a job: its resource is a timer, and no process."""

import hashlib
import json
import os
import time
from dataclasses import replace

from .. import files, ocf
from ..commands import run
from ..corosync import has_quorum
from ..service.parameters import Service, parameter
from ..service.systemd import Deadline, Unit
from ..service.validation import validate
from . import record, times

# Has the parameters of each job whose timer is on this node.
FOLDER = "/run/sirikata-jobs"
_PREFIX = "OCF_RESKEY_"


def parameters_file(job: str) -> str:
    return f"{FOLDER}/{job}.json"


def unit_file(job: str) -> str:
    """Has the unit of the job's last run on this node.  One of `service.run` has a random name."""
    return f"{FOLDER}/{job}.unit"


def timer_unit(service: Service) -> str:
    return f"sirikata-job@{service.name}.timer"


def _calendars() -> list[str]:
    return parameter("calendar").split(";")


def calendar_id() -> str:
    return hashlib.sha256(parameter("calendar").encode()).hexdigest()[:8]


def next_time() -> int:
    """The first time of the schedule after now, in seconds since 1970.  Raises Failed."""
    try:
        calendars = [times.parse(event) for event in _calendars()]
        return times.first_after(time.time(), calendars, interval=times.is_interval(parameter("schedule")))
    except (KeyError, ValueError) as error:
        raise ocf.Failed(f"schedule: it has no next time: {error.args[0]}", ocf.ERR_INSTALLED) from error


def start(service: Service) -> None:
    """A run in progress is not disturbed; the next one has the new parameters."""
    validate(service)
    known = record.read(service.name)
    if known.calendar != calendar_id():
        record.write(service.name, replace(known, calendar=calendar_id(), next=next_time()))

    parameters = {
        name.removeprefix(_PREFIX): os.environ[name] for name in os.environ if name.startswith(_PREFIX)
    }
    os.makedirs(FOLDER, mode=0o700, exist_ok=True)
    files.replace(parameters_file(service.name), json.dumps(parameters).encode(), 0o600)

    run("systemctl", "stop", "--", timer_unit(service))
    request = ["systemd-run", "--quiet", f"--unit={timer_unit(service).removesuffix('.timer')}.service"]
    request += [f"--timer-property=OnCalendar={calendar}" for calendar in _calendars()]
    # At once, too: a time may have passed while no node had the timer.
    request += ["--on-active=1", "--timer-property=AccuracySec=1s", "--timer-property=RemainAfterElapse=yes"]
    result = run(*request)
    if not result.ok:
        raise ocf.Failed(f"its timer does not start: {result.reason}")


def monitor(service: Service) -> None:
    if Unit(timer_unit(service), Deadline(ocf.timeout(20))).state().name != "active":
        raise ocf.Failed("", ocf.NOT_RUNNING)


def stop(service: Service) -> None:
    """A run in progress goes on while the job only restarts or moves."""
    deadline = Deadline(ocf.timeout(40))
    if not Unit(timer_unit(service), deadline).stop(kill_after=deadline.remaining()):
        raise ocf.Failed("its timer does not stop")
    files.remove(parameters_file(service.name))
    unit = Unit(service.unit, deadline)
    if unit.may_exist() and not _is_still_wanted(service) and not unit.stop(kill_after=deadline.remaining()):
        raise ocf.Failed(f"processes of {unit.name} do not end, not even by SIGKILL")


def _is_still_wanted(service: Service) -> bool:
    """Without quorum it is not: the other nodes may be about to run it."""
    role = run("crm_resource", "--resource", service.name, "--meta", "--get-parameter=target-role", timeout=5)
    return role.out.strip() != "Stopped" and has_quorum()


OPERATIONS = {"start": start, "monitor": monitor, "stop": stop, "validate-all": validate}
