"""The command line: older forms are translated, and errors get the next step."""

import difflib
import re
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager
from itertools import pairwise, takewhile

from invoke.exceptions import Exit, ParseError
from invoke.program import Program

from ..core.errors import UsageError
from ..core.printable import printable_line
from ..node.shared import words
from . import former
from .help import COMMON_TASKS

# Parts of Invoke's messages, whose exceptions have no other attributes.
_NO_VALUE = re.compile(r"Flag <\w+: ([\w-]+).* needed value")
_UNKNOWN = re.compile(r"No idea what (['\"])(.*)\1 is!", re.DOTALL)
_NO_NUMBER = "invalid literal for int() with base 10:"
# The tasks in which a flag can take the place of the id.
_WITHOUT_ID = ("service.logs", "service.rollback", "service.remove")


def rewrite(program: Program) -> None:
    """Translate `help TASK`, `TASK --help` and commands of the first sirikata-cluster to Invoke's form."""
    typed, tasks = program.core.unparsed, program.collection.task_names
    if typed[:1] == ["help"] and "help" not in program.collection:  # a user's fabfile may have such a task
        program.args.help.set_value(".".join(typed[1:]) or True, cast=False)
        typed.clear()
    if typed[1:] in (["--help"], ["-h"]) and is_group(program, typed[0]):
        program.args.help.value = typed[0]
        typed.clear()
    if typed and typed[0] not in tasks:
        arguments = program.argv[program.argv.index("--") :] if "--" in program.argv else []
        known = {str(context.name): context for context in program.collection.to_contexts()}
        if (now := former.translated([*typed, *arguments], known)) != [*typed, *arguments]:
            program.core.unparsed, program.core.remainder = now, ""
    typed = program.core.unparsed
    # Read `up --help` as `--help up`; Invoke would take the option for the name of a cluster.
    helped = [word for word, option in pairwise(typed) if option in ("--help", "-h") and word in tasks]
    if helped:
        program.args.help.value = helped[0]
        typed.clear()
    join_parameters(typed)
    name_command(typed, tasks)
    omit_name(typed, tasks)
    omit_command(typed, tasks)
    omit_id(typed, tasks)


def name_command(typed: list[str], tasks: Collection[str]) -> None:
    """Read `service.run NAME ID COMMAND` as `--command=COMMAND`, since Invoke has no optional arguments."""
    for place, word in enumerate(typed):
        arguments = typed[place + 1 : place + 4]
        if word not in tasks or word.split(".")[-2:] != ["service", "run"] or len(arguments) < 3:
            continue
        # As in `docker compose exec`, the command may come last.
        if arguments[2] == "--exec" and typed[place + 4 : place + 5]:
            following = typed[place + 4]
            if following not in tasks and not following.startswith("-"):
                typed[place + 4] = f"--command={following or ' '}"
        elif arguments[2] not in tasks and not any(argument.startswith("-") for argument in arguments):
            typed[place + 3] = f"--command={arguments[2] or ' '}"


def omit_name(typed: list[str], tasks: Collection[str]) -> None:
    """Give `up --file=FILE` an empty name, since Invoke has no optional arguments."""
    for place in reversed(range(len(typed))):
        if typed[place].rpartition(".")[2] != "up" or typed[place] not in tasks:
            continue
        end = place + 1
        while end < len(typed) and (typed[end].startswith("--") or typed[end - 1] == "--file"):
            end += 1
        flags = [word.partition("=")[0] for word in typed[place + 1 : end]]
        has_name = "--name" in flags or (end < len(typed) and typed[end] not in tasks)
        if "--file" in flags and not has_name:
            typed.insert(place + 1, "")


def omit_command(typed: list[str], tasks: Collection[str]) -> None:
    """Give `service.add NAME ID --image=IMAGE` an empty command."""
    for place in reversed(range(len(typed))):
        if typed[place].split(".")[-2:] != ["service", "add"] or typed[place] not in tasks:
            continue
        rest = list(takewhile(lambda word: word not in tasks, typed[place + 3 :]))
        flags = [word.partition("=")[0] for word in rest]
        if "--image" in flags and "--command" not in flags and rest[0].startswith("--"):
            typed.insert(place + 3, "")


def omit_id(typed: list[str], tasks: Collection[str]) -> None:
    """Give `service.logs NAME --all` an empty id, and likewise the tasks that take `--app` instead."""
    for place in reversed(range(len(typed))):
        if ".".join(typed[place].split(".")[-2:]) not in _WITHOUT_ID or typed[place] not in tasks:
            continue
        rest = list(takewhile(lambda word: word not in tasks, typed[place + 2 :]))
        flags = [word.partition("=")[0] for word in rest]
        if ("--all" in flags or "--app" in flags) and rest[0].startswith("-"):
            typed.insert(place + 2, "")


def is_group(program: Program, word: str) -> bool:
    """Whether a word names a group of tasks, such as `cluster.nodes`."""
    return any(task.startswith(f"{word}.") for task in program.collection.task_names)


def join_parameters(typed: list[str]) -> None:
    """Read `resource.add demo vip ocf:heartbeat:IPaddr2 ip=10.0.3.50` with its parameters as one argument."""
    for place, word in enumerate(typed):
        if word.startswith(("ocf:", "systemd:")) and "resource.add" in typed[:place]:
            rest = list(takewhile(lambda each: "=" in each and each[0] != "-", typed[place + 1 :]))
            if rest:
                typed[place : place + 1 + len(rest)] = [words.join([*words.split(word), *rest])]


@contextmanager
def parsing(program: Program) -> Iterator[None]:
    """Raise UsageError with the next step if the command line cannot be parsed."""
    try:
        yield
    except (ParseError, ValueError) as error:  # ValueError: an option that takes a number
        raise UsageError(printable_line(_problem(program, error))) from None
    except Exit as end:
        if not end.message:  # --help and --list end so, too
            raise
        group = str(program.args.list.value)
        raise UsageError(f"there is no group of tasks {group!r}: {program.binary} --list") from None


def _problem(program: Program, error: ParseError | ValueError) -> str:
    fab, said, task = program.binary, str(error), getattr(error, "context", None)
    if task and not task.name:
        task = None
    usage = f"{fab} --help {task.name}" if task else f"{fab} --help"
    if found := _NO_VALUE.match(said):
        return f"--{found[1].replace('_', '-')} needs a value: {usage}"
    if task and "did not receive required positional arguments" in said:
        missing = " and ".join(str(argument.name).upper() for argument in task.missing_positional_args)
        return f"{task.name} needs {missing}: {usage}"
    if not (found := _UNKNOWN.match(said)):
        return f"{said.replace(_NO_NUMBER, 'expected an integer, got')}: {usage}"
    word = found[2]
    # Invoke takes an unknown option before a task's arguments for an argument, and fails later.
    given = [str(argument.raw_value) for argument in (task.positional_args if task else [])]
    if option := next((each for each in (word, *given) if each.startswith("-")), ""):
        known = [flag for flag in (task.flags if task else program.initial_context.flags) if len(flag) > 2]
        return f"{task.name if task else fab} has no option {option}{_hint(option, known)}: {usage}"
    if not task and is_group(program, word):
        return f"{word} is a group of tasks: {fab} --list {word}"
    hint = _hint(word, program.parser.contexts) if task else _task_hint(word, list(program.parser.contexts))
    if task and not hint:
        hint = f", and {task.name} takes no more arguments (quote values with spaces)"
    return f"there is no task '{word}'{hint}: {fab} --list"


def _task_hint(word: str, tasks: list[str]) -> str:
    """Suggest the tasks that end in a word, common ones first; or else a task with a similar name."""
    endings = [task for task in tasks if task.endswith(f".{word}")]
    if not endings:
        return _hint(word, tasks)
    common = [task for task in COMMON_TASKS if task in endings]
    return f" (did you mean {' or '.join(common or endings)}?)"


def _hint(word: str, known: Iterable[str]) -> str:
    near = difflib.get_close_matches(word, known, n=1)
    return f" (did you mean {near[0]}?)" if near else ""
