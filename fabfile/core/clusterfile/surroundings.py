"""What a file refers to on this host."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from .dotenv import Dotenv


@dataclass(frozen=True, kw_only=True)
class Surroundings:
    """The variables and the other files that a file can use.

    dotenv    returns the contents of `.env` beside the file; raises UsageError
    absolute  returns the absolute form of a path in the file
    read      returns the text of the file at such a path; raises UsageError
    exists    returns whether there is a file at such a path
    files     returns the first files below a folder, by their relative paths; None if it is no folder
    """

    environment: Mapping[str, str] = field(default_factory=dict, repr=False)
    dotenv: Callable[[], Dotenv] = Dotenv
    absolute: Callable[[str], str] = str
    read: Callable[[str], str] = str
    exists: Callable[[str], bool] = bool
    files: Callable[[str], list[str] | None] = lambda path: None

    def variable(self, name: str) -> str | None:
        """The value in the environment, or else in `.env`; None if neither has one.  Raises UsageError.

        `.env` may belong to another program, so only what a file uses of it has to be valid.
        """
        if name in self.environment:
            return self.environment[name]
        return self.dotenv().get(name)
