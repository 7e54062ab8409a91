"""What the manual of a release offers to command lines and to programs, as texts that can be compared."""

import ast
import dataclasses
import importlib
import inspect
import pkgutil
from collections.abc import Iterator
from contextlib import suppress
from types import ModuleType
from typing import Any, get_args, get_type_hints, is_typeddict

# Of tasks, of what can be called, and of the attributes of objects: each name with its description.
Surface = dict[str, dict[str, str]]


def surface(package: ModuleType) -> Surface:
    """The tasks of a package, its public names, the methods of Cluster, and the fields of their values."""
    calls = {name: getattr(package, name) for name in package.__all__}
    for name, method in inspect.getmembers(package.Cluster, inspect.isroutine):
        if not name.startswith("_"):
            calls[f"Cluster.{name}"] = method

    for module in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
        _import_types(importlib.import_module(module.name))
    kinds: dict[str, type] = {}
    for value in calls.values():
        _collect(value, kinds)
    return {
        "tasks": {name: typed(package.ns[name]) for name in sorted(package.ns.task_names)},
        "calls": {name: parameters(value) for name, value in sorted(calls.items())},
        "attributes": {name: " ".join(sorted(_attributes(kinds[name]))) for name in sorted(kinds)},
    }


def typed(task: Any) -> str:
    """How a task is typed: `NAME SIZE --spot --region= --tag=*`, the last of which may be repeated."""
    places, options = [], []
    for argument in task.get_arguments():
        name = argument.name.strip("_").replace("_", "-")
        if argument.positional and argument.kind is not list:
            places.append(name.upper())
        else:
            options.append(f"--{name}{'=' * argument.takes_value}{'*' * (argument.kind is list)}")
    return " ".join([*places, *sorted(options)])


def parameters(value: Any) -> str:
    """The parameters of what can be called, as Python writes them, with `...` for each default."""
    if not callable(value):
        return "a value"
    try:
        found = [*inspect.signature(value).parameters.values()]
    except ValueError:  # of an exception without an __init__
        return "(*args)"
    if (
        found and (keys := get_args(found[-1].annotation)) and is_typeddict(keys[0])
    ):  # **options: Unpack[Options]
        found[-1:] = [
            inspect.Parameter(key, inspect.Parameter.KEYWORD_ONLY, default=...)
            for key in get_type_hints(keys[0])
        ]
    shown = [
        each.replace(annotation=each.empty, default=each.empty if each.default is each.empty else ...)
        for each in found
        if each.name != "self"
    ]
    return str(inspect.Signature(shown)).replace("Ellipsis", "...")


def _type_imports(module: ModuleType) -> Iterator[ast.ImportFrom]:
    """What only type checkers import, and the module itself when it is used."""
    for block in ast.parse(inspect.getsource(module)).body:
        if isinstance(block, ast.If) and ast.unparse(block.test) == "TYPE_CHECKING":
            yield from (line for line in block.body if isinstance(line, ast.ImportFrom))


def _import_types(module: ModuleType) -> None:
    """Import that now, so that annotations can be resolved."""
    for line in _type_imports(module):
        with suppress(ImportError):  # types of boto3, which only checks install
            exec(compile(ast.Module([line], []), module.__name__, "exec"), vars(module))


def _is_ours(value: Any) -> bool:
    """Whether it is made in the package, and not one of Fabric's own connections."""
    home = str(getattr(value, "__module__", ""))
    return home.startswith("fabfile.") and not home.startswith("fabfile.effects.ssh.")


def _collect(value: Any, kinds: dict[str, type]) -> None:
    """Add the dataclasses and errors that a function takes and returns, and those in their fields."""
    for argument in get_args(value):
        _collect(argument, kinds)
    if not _is_ours(value) or value in kinds.values():
        return
    if inspect.isclass(value):
        if not (dataclasses.is_dataclass(value) or issubclass(value, Exception)):
            return
        kinds[value.__name__] = value
    with suppress(NameError, TypeError):
        for member in get_type_hints(value).values():
            _collect(member, kinds)


def _attributes(kind: type) -> list[str]:
    """The fields of a dataclass, which `--json` prints; or the classes and the exit code of an error."""
    if dataclasses.is_dataclass(kind):
        return [field.name for field in dataclasses.fields(kind) if not field.name.startswith("_")]
    return [
        f"exit_code={kind.exit_code}",
        *(f"is:{base.__name__}" for base in filter(_is_ours, kind.__mro__)),
    ]
