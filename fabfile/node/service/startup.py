"""Starting the unit of a service, and waiting until the service works."""

import os
import time

from .. import files, ocf, slices
from ..commands import one_line, run
from ..containers.layout import COMPLETED
from ..guard import kills
from . import environment, folders, logs, processes, runtime, sockets
from .parameters import Missing, Service, cpu_quota, parameter
from .probes import RESPONSE_TIMEOUT, Probe, start_probe
from .state import State
from .systemd import POLL_INTERVAL, Deadline, Unit

SETTLE_TIME = 0.3  # for which a service without a probe must stay up
# Seconds in which a service that cannot have the port of its probe is expected to end.
DOUBT_TIME = 3
# When memory ends, the kernel kills the process with the most thousandths of it, plus this number:
# proc_pid_oom_score_adj(5).  So a service goes first, unless another program has taken a third of the memory.
OOM_SCORE = "300"


class NotStarted(Exception):
    """The service did not come up; its output may say why."""


class NotReady(NotStarted):
    """The service runs, but its time to become ready is over."""


def execution_properties() -> dict[str, str]:
    """The settings of every unit that runs as the service (systemd.service(5), systemd.exec(5))."""
    properties = {
        "Type": "exec",
        "KillMode": "control-group",
        "TimeoutStopSec": parameter("stop_timeout"),
        "Environment": environment.DEFAULTS,
        # Lines in 30 s, times 3 to 4 by the size of the disk: journald.conf(5).  The default is a fifth of
        # that.  Without a limit, a flood would delay the lines of other services on their way to other nodes.
        "LogRateLimitBurst": "50000",
        "OOMScoreAdjust": OOM_SCORE,
    }
    if int(parameter("open_files") or 0):
        properties["LimitNOFILE"] = parameter("open_files")
    return properties


def program_properties(service: Service) -> dict[str, str]:
    """The further settings of a unit that runs the service's own command."""
    properties = {
        # Pacemaker ends first when the machine shuts down, so that it can stop or move the service.
        "Before": "pacemaker.service pacemaker_remote.service",
        "KillSignal": service.stop_signal,
    }
    if parameter("memory"):
        properties["MemoryMax"] = parameter("memory")
        properties["MemorySwapMax"] = "0"
    if parameter("cpu"):
        properties["CPUQuota"] = cpu_quota(parameter("cpu"))
    return properties


def unit_properties(service: Service) -> dict[str, str]:
    """The settings of the unit that keeps it running, apart from those for its log."""
    properties = execution_properties() | program_properties(service)
    properties["TimeoutStartSec"] = "infinity"
    properties["KillMode"] = parameter("kill_mode") or "control-group"
    properties["ExecStopPost"] = f"-+/usr/lib/sirikata-cluster/service-ended {service.running_file}"
    if service.pidfile:
        properties["Type"] = "forking"
        properties["GuessMainPID"] = "no"
    if service.is_container:
        properties["Type"] = "notify"
    if parameter("address"):
        properties["Slice"] = slices.ADDRESSED
    return properties


def with_log(service: Service, command: list[str]) -> tuple[list[str], dict[str, str]]:
    """The command, and the settings of its unit, with which its output goes to the service's log."""
    if account := logs.opener(service):
        logs.hand_over(service.log, account)
        return ["/bin/sh", "-c", 'exec "$@" >>"$0" 2>&1', service.log, *command], {}
    if not service.log:
        return command, {}
    logs.protect(service.log)
    return command, {"StandardOutput": f"append:{service.log}", "StandardError": "inherit"}


def require_room(unit: str) -> None:
    """Raise Missing while the disk that a unit has filled is still full."""
    refusal = kills.refusal(unit)
    if refusal:
        raise Missing(refusal)


def launch(service: Service, unit: Unit, deadline: Deadline) -> None:
    """Have systemd start the unit.  Raises NotStarted, Failed."""
    require_room(unit.name)
    program = runtime.prepare(service, unit.name, patience=min(folders.PATIENCE, deadline.remaining() / 2))
    _create_pid_folder(service)
    properties = unit_properties(service)
    if program.variables:
        environment.write(service.environment_file, program.variables)
        properties["EnvironmentFile"] = f"-{service.environment_file}"

    program.command, log_properties = with_log(service, program.command)
    description = f"--description=Cluster service {service.name}"
    _request_start(program.request(unit.name, properties | log_properties, description), unit, deadline)


def _create_pid_folder(service: Service) -> None:
    if not service.pid_folder:
        return
    os.makedirs(os.path.dirname(service.pid_folder), exist_ok=True)
    if not run("install", "-d", "-o", service.user, "--", service.pid_folder).ok:
        raise ocf.Failed(f"cannot create {service.pid_folder}")


def _request_start(request: list[str], unit: Unit, deadline: Deadline) -> None:
    """Run systemd-run(1).  Returns when the unit has started, whether or not the answer arrived."""
    is_first_request = True
    while True:
        requested_at = time.monotonic()
        result = run(*request, timeout=max(deadline.remaining(), 0.1))
        if result.ok:
            return

        state = unit.state()
        while state.name == "activating" and deadline.remaining():
            time.sleep(POLL_INTERVAL)
            state = unit.state()
        if state.name == "active":
            return

        if state.has_ended:
            # Only a request that a re-execution of systemd has interrupted is worth repeating.  The first
            # may have met one that began long before; later ones follow an answer of systemd.
            may_be_lost = is_first_request and state.name == "inactive"
            if not may_be_lost and not unit.reloaded_since(requested_at - 1):
                reason = state.ending if state.name == "failed" else one_line(result.err)
                raise NotStarted(f"did not start: {reason}")
            unit.reset_failed()
        if not deadline.remaining():
            raise NotStarted("did not go to the background in time")
        is_first_request = False
        time.sleep(POLL_INTERVAL)


def wait_until_ready(service: Service, unit: Unit, deadline: Deadline) -> State:
    """Wait until its PID file names its main process and its probes succeed.  Raises NotStarted."""
    probes = [probe for probe in (start_probe(service), Probe(service, "port")) if probe.words]
    if not probes:
        time.sleep(SETTLE_TIME)
        _await_listening(service, unit, deadline)

    failure = ""
    while True:
        state = unit.state()
        if state.name != "active":
            raise NotStarted(f"did not stay up: {state.ending}")

        remaining = deadline.remaining()
        if processes.is_stale(service.pidfile, state):
            obstacle = f"no process of the service in {service.pidfile}"
        elif parameter("run_once") == "true" and not service.container_value(COMPLETED):
            obstacle = "its command has not ended"
        else:
            # When the time is over, the last failure says more than a probe that is cut short.
            if remaining or not failure:
                failure = _first_failure(probes, state, remaining)
            if not failure:
                return _outlast_doubt(start_probe(service), unit, state, deadline)
            obstacle = failure

        if not remaining:
            advice = ", but was still working (raise start-timeout)" if processes.is_busy(state) else ""
            raise NotReady(f"did not become ready in {deadline.seconds:.0f} s{advice}: {obstacle}")
        time.sleep(POLL_INTERVAL)


def _await_listening(service: Service, unit: Unit, deadline: Deadline) -> None:
    """Let the other copies of a server without a probe answer until this one listens.  Never fails."""
    if not parameter("CRM_meta_clone"):
        return
    declared = {
        int(word.rpartition(":")[2]) for word in f"{parameter('expose')} {parameter('publish')}".split()
    }
    if not declared and not os.path.exists(service.listens_file):
        return
    while deadline.remaining():
        ports = sockets.reachable_ports(service)
        if (ports & declared if declared else ports) or unit.state().name != "active":
            return
        time.sleep(POLL_INTERVAL)
    files.remove(service.listens_file)


def note_listening(service: Service) -> None:
    """Remember for its next start that a container is a server: it need not declare its ports."""
    if service.is_container and sockets.reachable_ports(service):
        files.replace(service.listens_file, b"")


def _outlast_doubt(probe: Probe, unit: Unit, state: State, deadline: Deadline) -> State:
    """Give a service whose probe proves nothing a moment to open its port, or end.  Raises NotStarted."""
    end = time.monotonic() + min(DOUBT_TIME, deadline.remaining())
    while time.monotonic() < end and probe.doubt(state):
        time.sleep(POLL_INTERVAL)
        state = unit.state()
        if state.name != "active":
            raise NotStarted(f"did not stay up: {state.ending}")
    return state


def _first_failure(probes: list[Probe], state: State, timeout: float) -> str:
    # An application goes on with a request that we give up, so repeated ones would pile up.
    patience = max(RESPONSE_TIMEOUT, timeout / 2)
    for probe in probes:
        if failure := probe.attempt(timeout, patience) or probe.false_success(state):
            return failure
    return ""
