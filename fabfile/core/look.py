"""Read-only queries of a node; one command runs several scripts at once."""

import shlex
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

import msgspec

from .errors import ClusterError, CommandFailed
from .result import Result
from .templates import Script, script


@dataclass(frozen=True)
class Question[T]:
    """A query of a node.

    script   prints the response, as root
    read     parses the response; raises ClusterError if it is invalid
    checked  whether a failed script has no response
    """

    script: str
    read: Callable[[Result], T] = field(compare=False)
    checked: bool = field(default=True, compare=False)

    def answer(self, node: str, done: Result) -> T:
        """The response of a node.  Raises ClusterError if there is none."""
        if self.checked and not done.ok:
            raise CommandFailed(node, done.ending, done.last_words)
        return self.read(done)


def json_reader[T](kind: type[T], subject: str) -> Callable[[Result], T]:
    """The parser of a question whose response is a dataclass as JSON, about that subject."""

    def read(done: Result) -> T:
        try:
            return msgspec.json.decode(done.out, type=kind)
        except msgspec.DecodeError as error:
            raise ClusterError(f"the state of {subject} cannot be read: {error}") from error

    return read


def together(scripts: Sequence[str], mark: str) -> Script:
    """Run scripts in parallel; parse() reads the output.  `mark`: a word that no script prints."""
    asked = script("sh/folder.sh", "sh/look.sh", mark=mark)
    made = Script(f"{asked}look {' '.join(map(shlex.quote, scripts))}\n")
    made.summary = f"{asked.summary}: {'; '.join(getattr(each, 'summary', each) for each in scripts)}"
    return made


def parse(text: str, mark: str) -> list[Result]:
    """The result of each script of together(): its exit code and its output."""
    results = []
    for part in text.split(f"\n{mark} ")[1:]:
        code, _, printed = part.partition("\n")
        out, _, err = printed.partition(f"\n{mark}\n")
        results.append(Result(int(code), out, err))
    return results
