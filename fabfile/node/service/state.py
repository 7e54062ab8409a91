"""The state of a service's unit, and whether it counts as running, stopped or failed.  No side effects."""

from .. import ocf

PROPERTIES = ("ActiveState", "Result", "ExecMainCode", "ExecMainStatus", "ControlGroup", "MainPID")


class State:
    """A unit as `systemctl show` describes it (org.freedesktop.systemd1(5))."""

    def __init__(self, properties: dict[str, str]) -> None:
        self.name = properties.get("ActiveState", "")
        self.control_group = properties.get("ControlGroup", "")
        self.main_pid = properties.get("MainPID", "").removeprefix("0")  # empty: systemd knows none
        self._properties = properties

    @property
    def has_ended(self) -> bool:
        return self.name in ("inactive", "failed")

    @property
    def ending(self) -> str:
        """How the service ended, as a clause."""
        code = self._properties.get("ExecMainCode")  # si_code of waitid(2)
        status = self._properties.get("ExecMainStatus")
        if code == "1":
            clause = f"it exited with status {status}"
        elif code in ("2", "3"):
            clause = f"it was killed by signal {status}"
        else:
            clause = "it ended"

        result = self._properties.get("Result", "")
        if result in ("", "success", "exit-code", "signal", "core-dump"):
            return clause
        return f"{clause} ({result})"

    def contains(self, process_groups: str) -> bool:
        """Whether a process belongs to the unit, by the text of its /proc/PID/cgroup."""
        if not self.control_group:
            return False
        return any(f":{self.control_group}/" in f"{line}/" for line in process_groups.splitlines())


def verdict(state: State, stale_pidfile: str = "") -> tuple[int, str]:
    """The exit code of a monitor operation, and the reason.

    A service between two states is neither up nor surely gone, so it has failed: the cluster then stops it,
    which waits for its remaining processes, before it starts it here or elsewhere.

    stale_pidfile   the service's PID file, if that names no process of the service
    """
    if state.name == "inactive":
        return ocf.NOT_RUNNING, ""
    if state.name == "failed":
        return ocf.NOT_RUNNING, f"the service failed: {state.ending}"
    if state.name not in ("active", "reloading"):
        return ocf.ERR_GENERIC, f"the service is {state.name}"
    if stale_pidfile:
        reason = f"the main process, named in {stale_pidfile}, has ended"
        return ocf.ERR_GENERIC, f"{reason}, and other processes of the service run on"
    return ocf.SUCCESS, ""
