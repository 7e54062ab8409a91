"""The facade: a method of Cluster opens the cluster once, locked where it changes it, and calls its flow."""

import inspect
import pkgutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from types import SimpleNamespace
from typing import Any

import pytest

from fabfile import ns
from fabfile.core.consent import Consent
from fabfile.core.spec.database import Database
from fabfile.library import Cluster, cluster
from tests.builders import service, spec
from tests.core.clusterfile.files import parsed


class Flows:
    """The flows, of which each call is noted by its name, and the opening of a cluster by its lock."""

    def __init__(self, name: str = "", calls: list[str] | None = None) -> None:
        self._name, self.calls = name, [] if calls is None else calls
        self.asked_for_room: list[Any] = []

    def __getattr__(self, part: str) -> Flows:
        found = Flows(f"{self._name}.{part}".lstrip("."), self.calls)
        found.asked_for_room = self.asked_for_room
        return found

    def __call__(self, *arguments: Any, **options: Any) -> Any:
        if self._name in ("session.changing", "session.locked"):
            return self._locked(arguments[2 if self._name == "session.changing" else 1])
        if self._name == "team.turns.LockedTurn":
            return self._turn(arguments[1])
        if self._name == "session.destroyed":
            return False
        if self._name in ("nodes.charges.report_costs_on_error", "alerts.history.recording"):
            return nullcontext()
        if self._name == "machines.boot.require_room":
            self.asked_for_room.append(arguments[0])
            return None
        self.calls.append("look" if self._name == "session.reading" else self._name)
        return Flows(self._name, self.calls)

    def __iter__(self) -> Iterator[Flows]:
        return iter([self, self])

    def __getitem__(self, index: int) -> Flows:
        return self

    @contextmanager
    def _turn(self, open_home: Callable[[], Any]) -> Iterator[SimpleNamespace]:
        with open_home() as session:
            yield SimpleNamespace(session=session, repeat=lambda attempt: attempt(session))

    @contextmanager
    def _locked(self, deed: str) -> Iterator[Flows]:
        self.calls.append(f"lock {deed}")
        yield self


def noted_flows(monkeypatch: pytest.MonkeyPatch) -> Flows:
    flows = Flows()
    for module in pkgutil.iter_modules(cluster.__path__):
        monkeypatch.setattr(f"{cluster.__name__}.{module.name}.flows", flows)
    return flows


def called(monkeypatch: pytest.MonkeyPatch, act: Callable[[Cluster], object]) -> list[str]:
    flows = noted_flows(monkeypatch)
    act(Cluster("demo"))
    return flows.calls


METHODS = [name for name in dir(Cluster) if not name.startswith("_") and name not in ("events", "exists")]
# They only read the cluster; all others change it.
LOOKS = """
dashboard export operators metrics_config metrics_targets
agents check_launch check_service connection connections corosync_conf corosync_status database
export_services fencing fencing_history follow_log get machines members nodes open_service plan_preset put run
forward_port service_usage
needs releases secrets service service_log service_url services show spec ssh status watch zone_loss
alerts check follow_timeline run_as_service test_alerts timeline volume_backups
"""
# Arguments by the name of the parameter, and by its type.
NAMED: dict[str, Any] = {
    "consent": Consent(),
    "database": Database(id="db", address="auto"),
    "file": parsed("name: demo"),
    "given": {},
    "hosts": ["db1"],
    "ids": ["i-0123456789abcdef0"],
    "kind": "restart",
    "options": {},
    "preset": "space",
    "service": service(),
    "services": [],
    "show": print,
    "usual": {},
    "wanted": spec(),
}
TYPED = {int: 1, str: "web", bool: True}


@pytest.mark.parametrize("method", METHODS)
def test_a_method_opens_the_cluster_once_and_locks_it_for_a_change(
    monkeypatch: pytest.MonkeyPatch, method: str
) -> None:
    parameters = inspect.signature(getattr(Cluster, method)).parameters.values()
    needed = [
        each
        for each in parameters
        if each.default is each.empty and each.kind is not each.VAR_KEYWORD and each.name != "self"
    ]
    given = {each.name: NAMED.get(each.name, TYPED.get(each.annotation)) for each in needed}
    if method.endswith("needs"):
        given["kind"] = "package"
    if method == "create":
        given = {}
    done = called(
        monkeypatch, lambda c: next(c.watch()) if method == "watch" else getattr(c, method)(**given)
    )
    (opened,) = [call for call in done if call == "look" or call.startswith("lock ")]
    # Other processes are told the task that has locked the cluster.
    assert opened == "look" if method in LOOKS.split() else opened.removeprefix("lock ") in ns.task_names


def test_a_new_cluster_is_saved_before_it_is_brought_up(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Cluster, "exists", False)
    done = called(monkeypatch, lambda c: c.up(size=2))
    assert [call for call in done if call.startswith("lock ")] == ["lock cluster.create", "lock up"]


@pytest.mark.parametrize("method", METHODS)
def test_a_method_says_what_it_does_and_takes_few_parameters(method: str) -> None:
    function = getattr(Cluster, method)
    assert function.__doc__
    if method != "add_service":  # whose parameters are the fields of Service
        assert len(inspect.signature(function).parameters) <= 7, method  # and self


@pytest.mark.parametrize("force", [False, True])
def test_only_force_boots_more_nodes_than_their_hardware_bears(
    monkeypatch: pytest.MonkeyPatch, force: bool
) -> None:
    flows = noted_flows(monkeypatch)
    demo = Cluster("demo")
    for boot in (demo.boot, demo.launch, lambda force: demo.bring_up(spec(), {}, force=force)):
        boot(force=force)
    assert len(flows.asked_for_room) == (0 if force else 3)
