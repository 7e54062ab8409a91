"""The tasks of `fab`: each parses its arguments, calls one method of Cluster and prints the result."""

import inspect
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from copy import copy
from functools import partial, wraps
from typing import Any, cast, overload

import fabric
from invoke.exceptions import Exit
from invoke.parser.argument import Argument

from .. import library
from ..console import failures, hooks, streams
from ..core.errors import UsageError
from ..core.spec.service_options import OPTIONS, flag
from ..effects import notices
from . import options, show
from .options import flags
from .options.help import COMMON
from .show.progress import reporter


class _Argument(Argument):
    """An argument that is copied in one step.

    Invoke copies the arguments of all tasks at each start, and would copy each of their texts.
    """

    def __deepcopy__(self, _memo: object) -> _Argument:
        copied = copy(self)
        copied._value = copy(self._value)  # a list, if the option may be repeated
        return copied


class ClusterTask(fabric.tasks.Task):  # type: ignore[misc]
    """A task whose errors are shown as sentences with an exit code, never as tracebacks.

    `changes`: the task may change something; with `fab --dry` it only shows the changes.
    """

    help: dict[str, str]

    def __init__(self, *args: Any, changes: bool = False, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.changes = changes

    def __deepcopy__(self, _memo: object) -> ClusterTask:
        """Copy in one step, like an argument."""
        return copy(self)

    def get_arguments(self, *args: Any, **kwargs: Any) -> list[Argument]:
        """The arguments, in positional order; those that most of our tasks have get the same help."""
        kept, self.help = self.help, dict(self.help)  # Invoke removes each text from it
        found: list[Argument] = super().get_arguments(*args, **kwargs)
        self.help = kept
        ours = self.body.__module__.startswith(f"{__name__}.")
        for argument in found:
            argument.__class__ = _Argument
            argument.help = argument.help or (COMMON.get(str(argument.name)) if ours else None)
        return found

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        died, call, result = len(hooks.died), partial(super().__call__, *args, **kwargs), None
        name = str(self.name).replace("_", "-")  # as the user types it, without that of the collection
        try:
            if args:
                if isinstance(args[0], fabric.Connection):  # Fabric would run the task once for each host
                    raise UsageError(
                        "-H has no effect on these tasks, which find the hosts by the cluster's name: leave"
                        " -H out"
                    )
                notices.listen(streams.err)
            if args and args[0].config.run.dry:
                show.dry_run.previewed(name, call, changes=self.changes)
            else:
                result = call()
            streams.flush()
        except Exit as end:
            found = failures.Shown(end.message or "", end.code)
        except SystemExit:
            raise
        except BaseException as error:  # noqa: BLE001  # the one door: nothing but a sentence leaves it
            found = failures.shown(
                error, doing=f"task {name}", spell=self._spell, secrets=_passwords(*args[:1])
            )
        else:
            if len(hooks.died) > died:
                raise Exit(code=1)
            return result
        try:
            streams.flush()  # print results before the error
        except streams.OutputError:
            streams.discard(sys.stdout)
        if found.text:
            streams.err(show.dry_run.text(found.text))
        raise Exit(code=found.code)

    def _spell(self, field: str) -> str:
        """A field of a Problem as the user types it: `--stop-timeout`, or SIZE if it is positional."""
        option = flag(OPTIONS[field]) if field in OPTIONS else flags.spelled(field)
        name = option.removeprefix("--").replace("-", "_")
        return name.upper() if name in self.positional and name not in self.iterable else option


def _passwords(context: Any = None) -> Iterator[str]:
    """Passwords that the user typed, to be left out of messages and the log."""
    for section, name in (
        ("sudo", "password"),
        ("connect_kwargs", "password"),
        ("connect_kwargs", "passphrase"),
    ):
        with suppress(AttributeError, KeyError, TypeError):
            yield str(context.config[section][name] or "")


def cluster_named(c: Any, name: str) -> library.Cluster:
    """The cluster of that name, with Fabric's options and its progress on stderr."""
    return library.Cluster(name, report=reporter(), config=c.config)


def node_named(c: Any, name: str, index: str) -> tuple[library.Cluster, int]:
    """The same, with the index that was typed for one of its nodes.  Raises UsageError."""
    cluster = cluster_named(c, name)
    return cluster, options.parse.number_for(cluster, index, "index")


def accepts[F: Callable[..., Any]](defaults: Mapping[str, Any]) -> Callable[[F], F]:
    """Give a task, in place of its keywords, a parameter for each of these options, with its default."""

    def decorate(function: F) -> F:
        own, kind = inspect.signature(function), inspect.Parameter.POSITIONAL_OR_KEYWORD
        parameters = {name: each for name, each in own.parameters.items() if each.kind is kind}
        for name, default in defaults.items():
            parameters.setdefault(name, inspect.Parameter(name, kind, default=default))
        signature = own.replace(parameters=[*parameters.values()])

        @wraps(function)
        def call(*args: Any, **kwargs: Any) -> Any:
            given = signature.bind(*args, **kwargs)
            given.apply_defaults()
            return function(**given.arguments)

        call.__signature__ = signature  # type: ignore[attr-defined]
        return cast(F, call)

    return decorate


@overload
def task[F: Callable[..., Any]](function: F, /) -> F: ...
@overload
def task[F: Callable[..., Any]](
    *,
    name: str | None = None,
    help: Mapping[str, str] | None = None,
    iterable: Sequence[str] = (),
    changes: bool = False,
) -> Callable[[F], F]: ...
def task[F: Callable[..., Any]](
    function: F | None = None,
    /,
    *,
    name: str | None = None,
    help: Mapping[str, str] | None = None,
    iterable: Sequence[str] = (),
    changes: bool = False,
) -> F | Callable[[F], F]:
    """Turn a function into a task of `fab`; with or without parentheses.

    `changes`: the task may change something.  There are no short flags: Invoke derives them from the order of
    the parameters, so that each new parameter would shift them.
    """
    make = partial(fabric.task, klass=ClusterTask, auto_shortflags=False)
    decorator: Callable[[F], F] = make(
        name=name, help=dict(help or {}), iterable=list(iterable), changes=changes
    )
    return decorator if function is None else decorator(function)
