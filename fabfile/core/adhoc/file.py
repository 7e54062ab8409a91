"""The definition file of an ad-hoc cluster's hosts: YAML.

defaults:                       # for every host that does not set them
  user: debian
  key: ~/.ssh/cluster
hosts:
  - db1.example.edu             # the short form: [user@]host[:port]
  - host: db2.example.edu
    port: 2222
    jump: gate.example.edu
    address: 10.0.0.12
    workdir: /srv/work
    capabilities: [ssd]
    fence: {agent: fence_ipmilan, ip: 10.0.1.12, username: admin, password-file: secrets/db2}
puppet-master: db1.example.edu  # or another host; by default the first of the hosts

Hosts alone may stand one a line, without a key, or as keys with what is said of each below.
"""

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, fields, replace
from typing import Any, Final

from ..errors import Problem, UsageError, as_problems, hint, shown
from ..files.yaml import Document, inside, load
from ..spec.fence import definition_problems
from ..spec.host import Host, duplicate_problems, host_problems, parse_host
from ..ssh.hostkeys import pasted_key
from .fields import as_host

# The keys of a host, and their fields.
WORDS: Final[Mapping[str, str]] = {field.name.replace("_", "-"): field.name for field in fields(Host)}
_TOP: Final = ("hosts", "defaults", "puppet-master")
# Differs between any two hosts, so it has no default.
_SINGULAR: Final = ("host", "address", "host-key", "fence")

Path = tuple[str | int, ...]

# A line that only YAML has: an item, a list, a key.
_YAML = re.compile(r"^\s*(-(\s|$)|[{\[])|:(\s|$)", re.MULTILINE)
# Other formats that list hosts: how to recognize them, and what the user can do.
_OTHERS: Final = (
    (
        re.compile(
            r"\bansible_(host|user|port|connection|become|ssh|python)\w*\s*[:=]|^\[[\w.:-]+\]\s*\n\s*\S"
            r"|^\w[\w.-]*:\s*\n\s+(hosts|children|vars):",
            re.MULTILINE,
        ),
        "this is an Ansible inventory. List its hosts one per line, as [user@]host[:port]",
    ),
    (
        re.compile(r"^\s*(Host|Match)[ \t=]+\S", re.MULTILINE | re.IGNORECASE),
        "this is an ssh configuration, which belongs in ~/.ssh/config or in a file given with 'fab -S FILE'."
        " List only the host names here, one per line",
    ),
    (
        re.compile(r"^\s*(\d+(\.\d+){3}|[0-9a-fA-F]*:[0-9a-fA-F]*:\S*)[ \t]+[A-Za-z]", re.MULTILINE),
        "this lists addresses with names, like /etc/hosts. Write one name or one address per line",
    ),
)
# Remains of spreadsheets, lists and web pages around a host.
_AROUND: Final = " \t\r,;\"'\u00a0\u200b\ufeff"


@dataclass(frozen=True)
class Definition:
    """The contents of a file: the hosts in its order, and the Puppet master, empty if it names none."""

    hosts: tuple[Host, ...]
    puppet_master: str = ""


def read(name: str, text: str, defaults: Host) -> Definition:
    """The hosts that a file describes; `defaults` apply where its own defaults are silent.

    `name` is the file's name in messages.  Raises UsageError with every problem; the subject of each is the
    file and the line, and its fields are spelled as in the file.
    """
    reader = _Reader(_document(text))
    definition = reader.definition(defaults)
    if reader.found:
        raise UsageError(
            Problem(f"{name}:{line}", problem.field, problem.spelled(_word))
            for line, problem in sorted(reader.found, key=lambda found: found[0])
        )
    return definition


def entries(document: Document, defaults: Host) -> tuple[Definition, list[tuple[int, str]]]:
    """Like read(), for a part of another file.  Returns the hosts, and each problem with its line."""
    reader = _Reader(document)
    definition = reader.definition(defaults)
    return definition, [(line, problem.spelled(_word)) for line, problem in reader.found]


def _document(text: str) -> Document:
    """The document of a file: YAML, or a list of hosts, one per line."""
    for other, said in _OTHERS:
        if found := other.search(text):
            return Document(problems=[(text.count("\n", 0, found.start()) + 1, said)])
    if _YAML.search(text):
        document = load(text)
        if isinstance(document.value, list):
            document.lines = {("hosts", *path): line for path, line in document.lines.items()}
            document.value = {"hosts": document.value}
        return document
    lines = [line.partition("#")[0].strip(_AROUND) for line in text.split("\n")]
    numbers = [number for number, line in enumerate(lines, start=1) if line]
    hosts = [line for line in lines if line]
    # All of them may stand on one line.
    return Document(
        {"hosts": hosts if len(hosts) > 1 else " ".join(hosts)},
        {("hosts",): min(numbers, default=1)}
        | {("hosts", index): number for index, number in enumerate(numbers)},
    )


def _word(field: str) -> str:
    """The key that sets a field."""
    return field.replace("_", "-")


class _Reader:
    """Reads one file.  `found` are its problems so far, each with its line."""

    def __init__(self, document: Document) -> None:
        self._document = document
        self.found = [(line, Problem("", "", problem)) for line, problem in self._document.problems]

    def definition(self, defaults: Host) -> Definition:
        value = self._document.value
        top = self._keys((), value, _TOP) if isinstance(value, dict) else {}

        # The entries of the hosts, with their paths: of words, of keys that are the hosts, or of a list.
        listed = top.get("hosts") or ()
        given: list[tuple[Path, Any]]
        if isinstance(listed, str):
            given = [(("hosts",), word) for word in re.split(r"[\s,]+", listed) if word]
        elif isinstance(listed, dict):
            given = [
                (
                    ("hosts", name),
                    {"host": name, **said} if isinstance(said, dict) else [said] if said else name,
                )
                for name, said in listed.items()
            ]
        else:
            given = [(("hosts", index), said) for index, said in enumerate(listed)]
        if not given:
            if not self.found:
                self._add((), "the file must contain a list 'hosts', for example 'hosts: [db1.example.edu]'")
            return Definition(())

        base = self._defaults(top.get("defaults", {}), defaults)
        hosts = tuple(self._host(path, value, base) for path, value in given)
        places = {str(host): path for host, (path, _) in zip(hosts, given, strict=True)}
        for problem in duplicate_problems([host for host in hosts if host.host]):
            self._add(places[problem.subject], problem)
        master = top.get("puppet-master", "")
        if not isinstance(master, str):
            self._add(("puppet-master",), "puppet-master must be one host")
        return Definition(hosts, master)

    def _defaults(self, value: Any, base: Host) -> Host:
        path: Path = ("defaults",)
        if not isinstance(value, dict):
            self._add(path, "defaults must be keys and values, for example 'user: debian'")
            return base
        given = self._keys(path, value, WORDS)
        for key in _SINGULAR:
            if key in given:
                del given[key]
                self._add((*path, key), f"{key} differs from host to host, so it cannot have a default")
        host = self._typed(path, given, base, subject="")
        problems = host_problems(replace(host, host="any"))
        for problem in problems:
            self._add(path, replace(problem, subject=""))
        # Otherwise each host would repeat the problem of a default.
        return replace(host, **{problem.field: getattr(base, problem.field) for problem in problems})

    def _host(self, path: Path, value: Any, base: Host) -> Host:
        if isinstance(value, str):
            host = parse_host(value, base)
            for problem in host_problems(host):
                self._add(path, replace(problem, subject=value))
            return host
        if not isinstance(value, dict):
            self._add(path, "a host must be [user@]host[:port], or keys and values, for example 'host: db1'")
            return base
        value = self._keys(path, value, WORDS)
        login = str(value.pop("host", ""))
        if not login:
            self._add(path, "this host has no 'host', the name that SSH connects to")
        # `host` may say user and port too; the keys of their own take precedence.
        host = self._typed(path, value, parse_host(login or "any", base), subject=login)
        for problem in host_problems(host):
            self._add(path, problem)
        for key, text in definition_problems(host.fence) if host.fence else ():
            self._add(path, Problem(login, inside("fence", key), text))
        return host if login else replace(host, host="")

    def _typed(self, path: Path, value: Mapping[str, Any], base: Host, *, subject: str) -> Host:
        """The host of these keys and values, without those that cannot be converted to their field's type."""
        given = {}
        for key, item in value.items():
            if key == "capabilities":
                item = tuple(item) if isinstance(item, list) else (item,)
            elif key == "host-key" and isinstance(item, str):
                item = pasted_key(item)
            elif key == "jump" and isinstance(item, list):
                item = ",".join(map(str, item))
            given[WORDS[key]] = item
        host, problems = as_host(given, base, subject)
        for problem in problems:
            self._add(path, problem)
        return host

    def _keys(self, path: Path, value: Mapping[str, Any], known: Collection[str]) -> dict[str, Any]:
        """The values by their documented keys.  Of empty ones, only `fence` is kept: it is a mistake."""
        found = {}
        for key, said in value.items():
            word = key.lower().replace("_", "-")
            if said in ("", None) and word != "fence":
                continue
            if word in known:
                self._document.lines[*path, word] = self._document.line((*path, key))
                found[word] = said
            else:
                self._add((*path, key), f"unknown key {shown(key)}. {hint(word, known)}")
        return found

    def _add(self, path: Path, text: str) -> None:
        """Add a problem of the value at that path, with the line of its field if it is a Problem."""
        (problem,) = as_problems([text])
        where = (*path, *map(_word, problem.field.split("/"))) if problem.field else path
        self.found.append((self._document.line(where), problem))
