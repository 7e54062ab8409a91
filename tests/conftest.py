"""Which tests run, in which order, away from the accounts and settings of the user; and what many
share."""

import os
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

import pytest
from hypothesis import HealthCheck, settings

from . import lanes, machines, measured, parts
from .machines import home as home
from .machines import real_machines as real_machines
from .measured import table as table

if TYPE_CHECKING:
    from tests.ec2lab.laboratory import Laboratory

# However busy the processors are, an example that takes long is no failure; examples may share a fixture.
_IGNORED = [HealthCheck.too_slow, HealthCheck.function_scoped_fixture]
settings.register_profile("patient", deadline=None, suppress_health_check=_IGNORED)
settings.load_profile("patient")

_controller: list[pytest.Config] = []


def _stay_inside(home: str) -> None:
    """No test reaches an account, a host or a cluster of the user: its home is empty."""
    # pip may need the mirror that is configured there.
    os.environ.setdefault("XDG_CONFIG_HOME", str(Path.home() / ".config"))
    for name in list(os.environ):
        if name.startswith(("AWS_", "SIRIKATA_CLUSTER_", "INVOKE_", "FABRIC_")):
            del os.environ[name]
    os.environ.update(HOME=home, AWS_EC2_METADATA_DISABLED="true")


def _is_worker(config: pytest.Config) -> bool:
    return hasattr(config, "workerinput")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--part", choices=list(parts.PARTS), help="run this part of the integration tests")
    parser.addoption("--debian", choices=list(parts.SUITES), help="the release of Debian for that part")


def _select_part(config: pytest.Config, part: str) -> None:
    if config.getoption("file_or_dir"):
        raise pytest.UsageError(f"--part={part} names its own files: leave out the paths, or select with -k")
    choosing = (*parts.ON_EACH_RELEASE, *parts.ON_ANY_RELEASE)
    if config.getoption("debian") and part not in choosing:
        raise pytest.UsageError(f"--debian does not apply to {part}, only to: {', '.join(choosing)}")
    config.args = [str(path) for path in parts.paths(part)]


def pytest_configure(config: pytest.Config) -> None:
    if part := config.getoption("part"):
        _select_part(config, part)
    elif config.getoption("debian") and config.getoption("file_or_dir") != [parts.DISK_CAMPAIGN]:
        raise pytest.UsageError("--debian applies only to a part: add --part=NAME, and select with -k")
    if _is_worker(config):
        lanes.interrupt_once()
    else:
        _controller.append(config)
        home = TemporaryDirectory(prefix="sirikata-home-")
        config.add_cleanup(home.cleanup)
        _stay_inside(home.name)
        # A power cut loses what a machine has not synced: data/local/disk.bash.
        if os.path.exists("/dev/loop-control"):
            os.environ.setdefault("SIRIKATA_LOCAL_DISK", "ext4")
        # Where Python caches nothing that it compiles, each of hundreds of `fab` compiles a hundred modules.
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Leave out what takes long, or wants the machine for itself, unless it is named."""
    is_default = not config.getoption("file_or_dir") and not config.getoption("part")
    if is_default and collection_path in parts.paths(parts.SLOW):
        return True
    name = collection_path.name
    if name not in lanes.NAMED:
        return None
    return None if any(name in argument for argument in config.args) else True


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for item in items:
        lanes.mark(item)
    lanes.arrange(items, config._tmp_path_factory)  # type: ignore[attr-defined]


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> Any:
    return lanes.scheduler(config, log)


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    if report.failed:
        machines.distrust_shared()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item, nextitem: pytest.Item | None) -> Iterator[None]:
    try:
        yield
    finally:
        if lanes.place(item) and nextitem is not None:
            ends_group = lanes.group(item) != lanes.group(nextitem)
            ends_module = item.path != nextitem.path
            if ends_group or (ends_module and machines.is_distrusted()):
                machines.end_clusters()


def pytest_keyboard_interrupt() -> None:
    for config in _controller:
        if config.pluginmanager.has_plugin("dsession"):
            lanes.see_machines_end(config._tmp_path_factory)  # type: ignore[attr-defined]


@pytest.hookimpl(tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    if _is_worker(session.config):
        session.config.workeroutput["measured"] = measured.told()  # type: ignore[attr-defined]


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    measured.take(getattr(node, "workeroutput", {}).get("measured", []))


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if text := measured.drawn():
        terminalreporter.write_line("")
        terminalreporter.write(text)


def pytest_unconfigure(config: pytest.Config) -> None:
    """Write the last line, below pytest's own counts."""
    reporter = config.pluginmanager.get_plugin("terminalreporter")
    if reporter is None or not reporter.stats or _is_worker(config):
        return

    reasons = Counter(report.longrepr[2] for report in reporter.stats.get("skipped", []))
    left_out = [f"{count} × {reason.removeprefix('Skipped: ')}" for reason, count in reasons.items()]
    if not config.getoption("file_or_dir") and not config.getoption("part"):
        left_out.append(lanes.uncollected())
    if not os.environ.get("SIRIKATA_LOCAL_DISK"):
        left_out.append("disks that forget, which need loop devices")
    if left_out:
        reporter.write_line(f"left out: {'; '.join(left_out)}")


@pytest.fixture(scope="session")
def suite(request: pytest.FixtureRequest) -> str:
    """The code name of the release that `--debian` selects."""
    return parts.SUITES[request.config.getoption("debian") or parts.DEFAULT_RELEASE]


@pytest.fixture(scope="module")
def ec2_lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Laboratory]:
    """The EC2 laboratory, one for all tests of a module: each test resets it first."""
    from tests.integration.ec2.tools import laboratory  # which loads an EC2, and most tests need none

    with laboratory(str(tmp_path_factory.mktemp("home"))) as lab:
        yield lab
