"""Fabric's program with our tasks: errors end it with a sentence and an exit code."""

import inspect
import re
import signal
import textwrap
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import fabric
from fabric.main import Fab
from invoke.collection import Collection
from invoke.config import Config
from invoke.exceptions import Exit
from invoke.program import Program
from invoke.tasks import Task

from ..core.errors import ClusterError
from . import command_line, failures, hooks, interrupted, loaded_by, prepare, streams
from .help import COMMON_TASKS, overview, placeholder


@contextmanager
def explained(program: Program) -> Iterator[None]:
    """Let the program end with a sentence and an exit code, whatever happens."""
    try:
        yield
    except Exit, SystemExit:
        raise
    except BaseException as error:
        # Of a task that is not ours, whose authors want to see it: ours raise Exit alone.
        codes = [frame.f_code for frame, _ in traceback.walk_tb(error.__traceback__)]
        if Task.__call__.__code__ in codes and not isinstance(error, (ClusterError, KeyboardInterrupt)):
            raise
        found = failures.shown(error, settings=program.config)
        if found.text:
            streams.err(found.text)
        raise SystemExit(found.code) from None


class Explained(Program):
    """What `fab` becomes when it loads our tasks, in the middle of its run: these steps follow."""

    def parse_tasks(self) -> None:
        """Find the tasks on the command line."""
        with explained(self), command_line.parsing(self):
            command_line.rewrite(self)
            super().parse_tasks()

    def parse_cleanup(self) -> None:
        """Answer --help and --list."""
        with explained(self), command_line.parsing(self):
            topic = self.args.help.value
            if isinstance(topic, str) and topic not in self.parser.contexts:
                if topic == "options":
                    streams.out("Options before the first task:\n", flush=True)
                    self.print_columns(self.initial_context.help_tuples())
                    raise Exit
                if command_line.is_group(self, topic):
                    self.args.help.value = ""
                    self.args.list.value = topic
            super().parse_cleanup()

    def print_help(self) -> None:
        """Print the common tasks, unless a user's fabfile has left them out or renamed them."""
        if self.collection.task_names.keys() >= set(COMMON_TASKS):
            streams.out(overview(self.binary, self.collection.collections), flush=True)
        else:
            super().print_help()

    def print_task_help(self, name: str) -> None:
        """Print a task's arguments in their order, which Invoke's help lacks, and its options."""
        context = self.parser.contexts[name]
        # Invoke counts lists as positional, but takes them as options only.
        positional = {each.name: each.help or "" for each in context.positional_args if each.kind is not list}
        arguments = [(name.upper().replace("_", "-"), meaning) for name, meaning in positional.items()]
        options = []
        for spelling, meaning in context.help_tuples():
            flag = spelling.partition("=")[0].split()[-1].removesuffix("[")  # of `-n STRING, --name=STRING`
            option = context.flags.get(flag)  # None for `--[no-]name`
            if option and option.name in positional:
                continue
            if option and option.kind is list:
                options.append((f"{spelling}={placeholder(flag)} …", meaning or ""))
            else:
                options.append((re.sub("STRING|INT", placeholder(flag), spelling), meaning or ""))
        typed = [name, *(argument for argument, _ in arguments), *(["[options]"] if options else [])]
        streams.out(f"Usage: {self.binary} {' '.join(typed)} [other tasks …]\n\n")
        streams.out(textwrap.indent(inspect.getdoc(self.collection[name]) or "", "  ") + "\n\n")
        for title, rows in {"Arguments": arguments, "Options": options}.items():
            if rows:
                streams.out(f"{title}:\n", flush=True)
                self.print_columns(rows)

    def update_config(self, merge: bool = True) -> None:
        """Take the settings that the command line names."""
        with explained(self):
            super().update_config()

    def execute(self) -> None:
        """Run the tasks, for which an interruption is an exception."""
        with explained(self):
            if signal.getsignal(signal.SIGINT) is interrupted:
                signal.signal(signal.SIGINT, signal.default_int_handler)
            super().execute()
            streams.flush()


class ExplainedConfig(Config):
    """The settings that replace those of `fab`; next it loads those of the folder."""

    def load_project(self, merge: bool = True) -> None:
        """Load the fabric.yaml beside the fabfile."""
        with explained(loaded_by):
            super().load_project(merge)


class Command(Explained, Fab):  # type: ignore[misc]
    """A separate command, which needs no fabfile."""

    def __init__(self, name: str, version: str, tasks: Collection) -> None:
        super().__init__(
            name=name,
            binary=name,
            binary_names=[name],
            version=version,
            namespace=tasks,
            executor_class=fabric.Executor,
            config_class=fabric.Config,
        )

    def run(self, argv: list[str] | None = None, exit: bool = True) -> None:
        """Run a command line, by default that of this process."""
        hooks.install()
        streams.command = self.binary
        with explained(self):
            super().run(argv, exit)

    def parse_collection(self) -> None:
        """Take the settings of this folder's fabric.yaml, which `fab` takes from beside its fabfile."""
        prepare()
        self.config.set_project_location(Path())
        self.config.load_project()
        super().parse_collection()


if loaded_by:
    for running, ours in ((loaded_by, Explained), (loaded_by.config, ExplainedConfig)):
        running.__class__ = type(ours.__name__, (ours, type(running)), {})
    hooks.install()
