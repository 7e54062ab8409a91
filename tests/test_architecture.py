"""The rules of the layers that the import linter cannot check, read from the sources."""

import ast
import re
from collections.abc import Iterator
from dataclasses import fields
from functools import cache
from pathlib import Path

import pytest

from fabfile.flows.phase import Phase
from tests.paths import ROOT

PACKAGE = ROOT / "fabfile"
# The modules that run on the user's computer.
MODULES = sorted(
    path
    for path in PACKAGE.rglob("*.py")
    if not path.is_relative_to(PACKAGE / "node") or path.is_relative_to(PACKAGE / "node/shared")
)
LAYERS = {"core", "effects", "flows", "library", "console", "tasks"}


def name(path: Path) -> str:
    return path.relative_to(PACKAGE).as_posix()


def layer(path: Path) -> str | None:
    if name(path).startswith("node/shared/"):
        return "effects" if "dns_providers" in path.parts else "core"
    first = path.relative_to(PACKAGE).parts[0].removesuffix(".py")
    return first if first in LAYERS else None


@cache
def nodes(path: Path) -> list[ast.AST]:
    """All of a module's syntax tree."""
    return list(ast.walk(ast.parse(path.read_text())))


def imports(path: Path) -> Iterator[tuple[ast.stmt, str]]:
    """Every imported module, relative ones resolved to a path inside the package."""
    package = ("fabfile", *path.relative_to(PACKAGE).parent.parts)
    for node in nodes(path):
        if isinstance(node, ast.Import):
            yield from ((node, alias.name) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            base = package[: len(package) - node.level + 1] if node.level else ()
            module = ".".join([*base, *([node.module] if node.module else [])])
            yield node, module
            yield from ((node, f"{module}.{alias.name}") for alias in node.names if node.level)


def test_no_import_goes_round() -> None:
    known = {"fabfile." + name(m)[:-3].replace("/", ".").removesuffix(".__init__"): m for m in MODULES}
    graph = {
        module: {imported for _, imported in imports(path) if imported in known and imported != module}
        for module, path in known.items()
        # The namespace and the lazy table of recipes name everything below them; nothing below names them.
        if module != "fabfile" and not (module.startswith("fabfile.flows") and path.name == "__init__.py")
    }
    done: set[str] = set()

    def visit(module: str, above: tuple[str, ...]) -> None:
        assert module not in above, f"a cycle: {' -> '.join([*above, module])}"
        if module in done:
            return
        for imported in graph.get(module, ()):
            # A package's __init__ is imported by all of its modules and imports them only where it is a
            # table.
            if not module.startswith(imported + "."):
                visit(imported, (*above, module))
        done.add(module)

    for module in graph:
        visit(module, ())


FORBIDDEN_IN_CORE = {
    "os",
    "random",
    "secrets",
    "shutil",
    "socket",
    "subprocess",
    "sys",
    "tempfile",
    "threading",
    "time",
    "urllib",
}


def test_core_is_pure() -> None:
    for path in [each for each in MODULES if layer(each) == "core"]:
        for _, module in imports(path):
            assert module.split(".")[0] not in FORBIDDEN_IN_CORE, f"{name(path)} imports {module}"
        for node in nodes(path):
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Name):
                assert node.func.id not in {"open", "print", "input"}, f"{name(path)}:{node.lineno} does I/O"
            if isinstance(node, ast.Attribute):
                clocks = {"now", "today", "utcnow"}
                assert node.attr not in clocks, f"{name(path)}:{node.lineno} reads a clock"
            if isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "fromtimestamp":
                assert len(node.args) == 2, f"{name(path)}:{node.lineno} uses this host's time zone"


# Each effect's modules or calls, and the one place that may use them.
DOORS = {
    "SSH": (
        {"paramiko", "fabric"},
        {"console/program.py", "tasks/__init__.py", "library/cluster/machines.py"}
        | {
            f"effects/ssh/{module}.py"
            for module in (
                "channel",
                "connection",
                "known_hosts",
                "liveness",
                "sessions",
                "options",
                "private_keys",
                "reasons",
                "runner",
            )
        },
    ),
    "threads": (
        {"concurrent.futures", "threading"},
        # A report and lines are written to from every thread, and so hold a lock.
        {
            f"effects/ssh/{module}.py"
            for module in ("channel", "connection", "fan_out", "lease", "liveness", "sessions")
        }
        | {"effects/waiting.py", "tasks/show/progress.py", "tasks/show/lines.py"}
        # The dashboard's queries and its server run beside each other.
        | {"effects/feed.py", "effects/web.py"}
        # Phases that run side by side update the state.
        | {"effects/store/store.py"}
        # What a thread raises.
        | {"console/hooks.py"},
    ),
    "clouds": (
        {"boto3", "botocore"},
        {f"effects/providers/ec2/{module}.py" for module in ("api", "errors")}
        | {"node/shared/dns_providers/route53.py"},
    ),
    "DNS providers": (
        {"requests", "dns.query"},
        {"node/shared/dns_providers/rest.py", "node/shared/dns_providers/rfc2136.py"},
    ),
    "serving pages": ({"flask", "werkzeug", "werkzeug.serving"}, {"effects/web.py"}),
    "programs": ({"subprocess"}, {"effects/host.py"}),
    "randomness": (
        {"secrets", "random", "uuid"},
        # The latter spreads the calls that EC2 throttled.
        {"effects/keys.py", "effects/providers/ec2/api.py"},
    ),
    "state on disk": (
        {"tempfile"},
        {f"effects/store/{module}.py" for module in ("files", "home", "lock")},
    ),
}


@pytest.mark.parametrize("effect", DOORS)
def test_each_effect_has_one_door(effect: str) -> None:
    modules, doors = DOORS[effect]
    for path in MODULES:
        used = {module for _, module in imports(path)} & modules
        assert not used or name(path) in doors, f"{name(path)} uses {used}"


def test_tasks_know_flows_by_their_types_only() -> None:
    for path in [each for each in MODULES if layer(each) == "tasks"]:
        of_flows = [node for node, module in imports(path) if module.startswith("fabfile.flows")]
        assert all(node.is_lazy for node in of_flows), f"{name(path)} imports flows at its start"

        names = {alias.asname or alias.name for node in of_flows for alias in node.names}
        annotations = [getattr(node, key, None) for node in nodes(path) for key in ("annotation", "returns")]
        in_types = {part for annotation in annotations if annotation for part in ast.walk(annotation)}
        for node in nodes(path):
            if isinstance(node, ast.Name) and node.id in names:
                assert node in in_types, f"{name(path)}:{node.lineno} uses {node.id} of flows"


def calls(path: Path) -> Iterator[tuple[ast.Call, str]]:
    """Every call in a module, with the last name of what is called."""
    for node in nodes(path):
        if isinstance(node, ast.Call):
            yield node, getattr(node.func, "attr", "") or getattr(node.func, "id", "")


def test_locks_are_taken_in_the_library() -> None:
    for path in [
        each for each in MODULES if not name(each).startswith(("flows/session", "library/cluster/"))
    ]:
        for call, called in calls(path):
            taken = isinstance(call.func, ast.Attribute) and called in ("changing", "locked", "lock")
            assert not taken, f"{name(path)}:{call.lineno} takes a lock"


def test_only_the_console_prints() -> None:
    for path in [each for each in MODULES if layer(each) != "console"]:
        for call, called in calls(path):
            assert called != "print" or not isinstance(call.func, ast.Name), (
                f"{name(path)}:{call.lineno} prints"
            )


def test_text_is_read_in_one_encoding_whatever_the_locale() -> None:
    for path in MODULES:
        for call, called in calls(path):
            if called == "write_text" or (called == "read_text" and not call.args):
                assert any(word.arg == "encoding" for word in call.keywords), f"{name(path)}:{call.lineno}"


def does_nothing(action: ast.expr) -> bool:
    if isinstance(action, ast.Lambda):
        return not any(isinstance(node, ast.Call) for node in ast.walk(action.body))
    return ast.unparse(action) in ("None", "_nothing")


def test_each_step_of_a_phase_comes_with_its_action() -> None:
    made = [(path, call) for path in MODULES for call, called in calls(path) if called == "Operation"]
    assert len(made) > 20
    for path, call in made:
        assert len(call.args) == 2, f"{name(path)}:{call.lineno} has steps without an action"
        assert not does_nothing(call.args[1]), f"{name(path)}:{call.lineno} has an action that does nothing"
    assert "apply" not in {field.name for field in fields(Phase)}


def test_only_the_loop_plans_and_runs_the_operations_of_phases() -> None:
    for path in [each for each in MODULES if name(each) != "flows/loop.py"]:
        for call, called in calls(path):
            is_bypass = called == "operations" or re.search(r"PHASE\.|operation\.", ast.unparse(call.func))
            assert layer(path) not in ("flows", "library") or not is_bypass, f"{name(path)}:{call.lineno}"


def test_no_flow_empties_the_caches_of_its_session() -> None:
    for path in [each for each in MODULES if name(each) not in ("flows/session.py", "flows/puppet/host.py")]:
        found = re.search(r"known\.(answers|machines|master)\b|session\._forget", path.read_text())
        assert not found, f"{name(path)} uses {found}"
