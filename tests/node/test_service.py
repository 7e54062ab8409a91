"""When a service counts as running, stopped or failed, and when it may start."""

import pytest

from fabfile.node import ocf
from fabfile.node.service.probes import endpoint
from fabfile.node.service.state import State, verdict


@pytest.mark.parametrize(
    ("state", "stale_pidfile", "code"),
    [
        ("active", "", ocf.SUCCESS),
        ("reloading", "", ocf.SUCCESS),
        ("active", "/run/pid", ocf.ERR_GENERIC),
        ("inactive", "/run/pid", ocf.NOT_RUNNING),
        ("failed", "", ocf.NOT_RUNNING),
        ("activating", "", ocf.ERR_GENERIC),
        ("deactivating", "", ocf.ERR_GENERIC),
        ("", "", ocf.ERR_GENERIC),
    ],
)
def test_a_service_that_may_have_processes_is_never_called_stopped(
    state: str, stale_pidfile: str, code: int
) -> None:
    assert verdict(State({"ActiveState": state}), stale_pidfile)[0] == code


@pytest.mark.parametrize(
    ("code", "result", "ending"),
    [
        ("1", "exit-code", "it exited with status 9"),
        ("2", "oom-kill", "it was killed by signal 9 (oom-kill)"),
    ],
)
def test_the_reason_says_how_a_service_ended(code: str, result: str, ending: str) -> None:
    state = State({"ActiveState": "failed", "ExecMainCode": code, "ExecMainStatus": "9", "Result": result})
    assert verdict(state)[1] == f"the service failed: {ending}"


@pytest.mark.parametrize(
    ("unit", "process", "belongs"),
    [("/web", "/web", True), ("/web", "/web/child", True), ("/web", "/web2", False), ("", "/", False)],
)
def test_a_process_belongs_to_a_service_by_its_control_group(unit: str, process: str, belongs: bool) -> None:
    assert State({"ControlGroup": unit}).contains(f"1:cpu:/\n0::{process}\n") == belongs


@pytest.mark.parametrize(
    ("probe", "target"),
    [("tcp:80", ("127.0.0.1", "80", "")), ("http://[::1]", ("::1", "80", "/")), ("/bin/true", None)],
)
def test_a_probe_has_a_default_host_port_and_path(probe: str, target: tuple[str, str, str] | None) -> None:
    assert endpoint("ready", [probe]) == target
