"""Problems as values, and errors, each with a sentence for the user and the exit code of `fab`."""

import copyreg
import difflib
import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

# Around the name of a field inside a text: characters that no text holds (Unicode 23.7, Noncharacters).
_FIELD = re.compile("\ufdd0([^\ufdd1]*)\ufdd1")


def named(field: str) -> str:
    """The name of a field inside the text of a Problem, shown as the user types it: `--stop-timeout`."""
    return f"\ufdd0{field}\ufdd1"


def hint(word: str, known: Collection[str]) -> str:
    """A sentence about an unknown word: the most similar known one, or else all of them."""
    near = difflib.get_close_matches(word, known, n=1)
    return f"Did you mean {near[0]!r}?" if near else f"Known: {', '.join(known)}"


def shown(value: object) -> str:
    """A value in the text of a Problem: quoted, and shortened in the middle if it is long."""
    text = repr(value)
    return text if len(text) <= 200 else f"{text[:120]} … {text[-40:]} ({len(text)} characters)"


@dataclass(frozen=True, eq=False)
class Problem(str):
    """A problem with the user's input: a sentence, with its subject.

    subject  a service, a host, a file and its line; empty: the command itself
    field    the field to change, by its name in Python; empty: the subject as a whole
    text     the sentence: what is wrong, with which value, the next step; it names fields by `named(...)`
    """

    subject: str
    field: str
    text: str

    def __new__(cls, subject: str, field: str, text: str) -> Problem:
        """A text with the whole sentence, with fields by their names in Python."""
        return super().__new__(cls, _sentence(subject, text, str))

    def __reduce__(self) -> tuple[object, ...]:
        """For pickling: a text would otherwise be restored from its characters alone."""
        return Problem, (self.subject, self.field, self.text)

    def spelled(self, spell: Callable[[str], str] = str) -> str:
        """The sentence; `spell` returns a field as the user types it: an option, a key, a keyword."""
        return _sentence(self.subject, self.text, spell)


def _sentence(subject: str, text: str, spell: Callable[[str], str]) -> str:
    text = _FIELD.sub(lambda match: spell(match[1]), text)
    text = text if len(text) <= 2000 else f"{text[:1500]} … {text[-400:]}"
    subject = subject if len(subject) <= 200 else f"{subject[:120]} …"
    sentence = f"{subject}: {text}" if subject else text
    # Bytes that the user typed and that are not UTF-8 (PEP 383) can be printed only as escapes.
    return sentence.encode(errors="backslashreplace").decode()


def as_problems(found: Iterable[str]) -> list[Problem]:
    """Sentences about the whole command as problems; problems stay as they are."""
    return [each if isinstance(each, Problem) else Problem("", "", each) for each in found]


class ClusterError(Exception):
    """A failure that the user can act on.  Its text is shown as it is, without a traceback."""

    exit_code = 1

    def __reduce__(self) -> tuple[object, ...]:
        """For pickling: an exception would otherwise be restored from its text alone."""
        return copyreg.__newobj__, (type(self), *self.args), self.__dict__  # type: ignore[attr-defined]


class UsageError(ClusterError):
    """The request is invalid.  Contains every problem, not only the first."""

    exit_code = 2

    def __init__(self, problems: str | Iterable[str]) -> None:
        given = [problems] if isinstance(problems, str) else problems
        self.problems = list(dict.fromkeys(as_problems(given)))
        super().__init__("\n".join(self.problems))


class NotFound(UsageError):
    """No cluster, node or service has that name."""


class Preflight(UsageError):
    """The host or the account lacks a requirement; found before anything was started."""


class StoreError(ClusterError):
    """A specification or state file that cannot be used, or that another process holds."""


class Busy(StoreError):
    """Another command, the `holder`, has the lock of the cluster."""

    def __init__(self, text: str, holder: str) -> None:
        super().__init__(text)
        self.holder = holder


class Unfinished(ClusterError):
    """A command has done all that it could, but not all that was wanted.

    shortfalls  a sentence for each part that was left out, with the reason
    result      what the method would have returned, if that has new passwords; else None
    """

    def __init__(self, shortfalls: Sequence[str]) -> None:
        self.shortfalls = list(shortfalls)
        self.result: Any = None
        super().__init__("\n".join(["everything else is done, but:", *(f"  {text}" for text in shortfalls)]))


class NodeError(ClusterError):
    """One node refused or failed.

    node     its name
    said     the last lines of its output
    lasting  whether another attempt is useless
    """

    def __init__(self, node: str, problem: str, said: str = "", *, lasting: bool = False) -> None:
        self.node, self.problem, self.said, self.lasting = node, problem, said.strip(), lasting
        super().__init__(f"{node}: {problem}" + (f": {self.said}" if self.said else ""))


class CommandFailed(NodeError):
    """A command failed on a node.  Its last lines name the cause, so they come before its `ending`."""

    def __init__(self, node: str, ending: str, said: str) -> None:
        super().__init__(node, f"a command {ending}", said)
        if self.said:
            # Exit code 1 adds nothing, and the lines may end in a command to copy.
            code = "" if ending == "exited with 1" else f" ({self.problem})"
            self.args = (f"{node}: {self.said}{code}",)


class NodeFailures(ClusterError):
    """Some or all nodes failed at one action.

    failures   the error of each failed node, by its name, in the order of the nodes
    succeeded  the names of the other nodes; if their results are passed, too, `results` keeps them
    """

    exit_code_partly = 3

    def __init__(
        self,
        action: str,
        failures: Mapping[str, ClusterError],
        succeeded: Sequence[str] | Mapping[str, object] = (),
    ) -> None:
        self.action, self.failures, self.succeeded = action, dict(failures), list(succeeded)
        self.results = dict(succeeded) if isinstance(succeeded, Mapping) else {}
        total = len(self.failures) + len(self.succeeded)
        self.exit_code = self.exit_code_partly if self.succeeded else 1
        said = list(map(str, self.failures.values()))
        head = f"{action}: {len(said)} of {total} nodes failed"
        super().__init__("\n".join(said if total == 1 else [head, *(f"  {each}" for each in said)]))
