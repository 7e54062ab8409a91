"""Checks of a service's options.

Each function returns the problems of a value as predicates of its option: "must be from 1 to 3600 seconds,
got 0".

A probe, by which a node finds out whether a service serves, has one of three forms: a command line that
succeeds, with the absolute path of its program; `tcp:PORT` or `tcp:HOST:PORT`, which accepts a connection;
`http://HOST[:PORT][/PATH]`, which responds with a status of 200 to 399.  The resource agent tries it on the
node that runs the service; without a HOST it is that node's loopback, 127.0.0.1.
"""

import re
import unicodedata
from collections import Counter
from ipaddress import ip_address, ip_interface
from signal import Signals

from ...node.shared import words
from .. import limits
from ..errors import named, shown
from ..printable import is_printable
from . import agents
from .application import NAME as APPLICATION_NAME
from .names import is_user
from .options import Form

# The address of a service for which an unused one is chosen.
AUTO = "auto"
_LONGEST_SCRIPT = 4000  # characters

# Ids that Pacemaker's own commands create: for options, for a move, for a role.
_RESERVED = re.compile(
    r"((cib-bootstrap-options|rsc_defaults-options|op_defaults-options|cli-(prefer|ban))(-.*)?|.*-meta_attributes(-.*)?)"
)
# A name, an IPv4 address or a placeholder; an IPv6 address stands in brackets.
_HOST = re.compile(r"[A-Za-z0-9_]([A-Za-z0-9_.-]{0,252}[A-Za-z0-9_])?|\[[0-9A-Fa-f:.]+\]")
# RFC 1123, 2.1; a last label of digits would make it an address.
_LABEL = r"[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?"
_DOMAIN = re.compile(rf"({_LABEL}\.)*(?![0-9]+$){_LABEL}")
_LONGEST_DOMAIN = 200  # characters; it is part of the names of files
_PREFIX = re.compile(r"(/(?!\.{1,2}(/|$))[A-Za-z0-9._~-]{1,100}){0,10}/?")


# signal(7), with the real-time ones as systemd writes them.
signal = Form(
    r"(SIG)?(HUP|INT|QUIT|ILL|TRAP|ABRT|BUS|FPE|KILL|USR1|SEGV|USR2|PIPE|ALRM|TERM|STKFLT|CHLD|CONT|STOP|TSTP|TTIN|TTOU"
    r"|URG|XCPU|XFSZ|VTALRM|PROF|WINCH|IO|PWR|SYS|RTMIN(\+([1-9]|[12][0-9]|30))?|RTMAX(-([1-9]|[12][0-9]|30))?)",
    "a signal, such as TERM, INT or QUIT",
)
# systemd.kill(5).  Its other modes leave processes behind.
kill_mode = Form("control-group|mixed", "control-group or mixed")
timeout = Form("0*[1-9][0-9]*", "a number of seconds")
# Each copy is a resource, whose state Pacemaker keeps for every node.
_copies = Form("[1-9][0-9]?|all|promotable", "a number from 1 to 99, all or promotable")
# As systemd reads it (systemd.resource-control(5), MemoryMax=).
memory = Form("[1-9][0-9]{0,8}[MGT]", "a whole number of M, G or T, such as 512M")
cpu = Form(
    r"(?=.*[1-9])([0-9]{1,3}(\.[0-9]{1,2})?|[0-9]{1,5}%)",
    "a number of cores, such as 1.5, or percent of one core, such as 150%",
)
database = Form(r"[a-z][a-z0-9_-]*(/[a-z_][a-z0-9_-]*)?", "the id of a database, or ID/NAME, such as db")
host_header = Form(
    rf"({_HOST.pattern})(:[0-9]{{1,5}})?", "a host name, such as www.example.edu, or NAME:PORT"
)
timezone = Form(r"[A-Za-z][A-Za-z0-9_+-]*(/[A-Za-z0-9_+-]+){0,2}", "a time zone, such as Europe/Berlin")
folder = Form(r"(/(?!\.{1,2}(/|$))[ -.0-~]+){2,}", "the path of a folder such as /var/lib/web")


def identifier(text: str) -> list[str]:
    """An id that Pacemaker accepts and does not use itself."""
    # XML's ids (NCName) may be longer, but the unit's name must stay readable.
    if not re.fullmatch(r"[A-Za-z][A-Za-z0-9_-]{0,62}", text):
        form = "must be a letter, then letters, digits, '_' and '-', at most 63 characters together"
        return [f"{form}, got {shown(text)}"]
    if _RESERVED.fullmatch(text):
        return [f"must not be {shown(text)}, which Pacemaker uses itself"]
    return []


def identifiers(text: str) -> list[str]:
    """Ids with commas between them."""
    return [problem for word in text.split(",") for problem in identifier(word)]


def server_id(text: str) -> list[str]:
    """The id of a database or a Redis, which names its files, units and sockets on the nodes."""
    if not re.fullmatch(r"[a-z][a-z0-9_-]{0,30}", text):
        form = "a lower-case letter, then such letters, digits, _ and -, at most 31 together"
        return [f"must be {form}, got {shown(text)}"]
    return identifier(text)


def is_switch(text: str) -> bool:
    """Whether a text that should be an id is one of YAML's words for yes and no."""
    return text.lower() in ("true", "yes", "on", "false", "no", "off")


def user(text: str) -> list[str]:
    """A name or a number of an account, as systemd's `User=` accepts it."""
    if not is_user(text):
        return [f"must be the name or the number of a Linux user, got {shown(text)}"]
    return _ascii_problems(text)


def is_absolute(text: str) -> bool:
    """Whether a path is absolute, or below the node's folder for data of services."""
    return text.startswith("/") or text.split("/")[0] == "WORKDIR"


def is_relative_program(command: str) -> bool:
    """Whether a command line or a probe starts with a relative path, such as ./serve or bin/serve."""
    if unreadable(command) or agents.agent_of(command) or command.startswith(("tcp:", "http:", "https:")):
        return False
    program = words.split(command)[0]
    return "/" in program and not program.startswith("/")


def path(text: str) -> list[str]:
    """A path that means the same in every working directory."""
    if is_absolute(text):
        return _ascii_problems(text)
    wanted = "must be an absolute path, or start with WORKDIR, the node's folder for data of services"
    return [*_ascii_problems(text), f"{wanted}, got {shown(text)}"]


def _ascii_problems(text: str) -> list[str]:
    wanted = "must be printable ASCII, since Pacemaker 2.1 keeps no other characters"
    return [] if is_printable(text) else [f"{wanted}, got {shown(text)}"]


def address(text: str) -> list[str]:
    """An address that a node can have, with or without the length of its network's prefix."""
    if text == AUTO:
        return []
    try:
        ip = ip_interface(text).ip
    except ValueError:
        return [f"must be an IP address, such as 10.0.3.50, or {AUTO}, got {shown(text)}"]
    if ip.is_loopback or ip.is_multicast or ip.is_unspecified or ip.is_link_local:
        return [f"must be an address that other machines can reach, got {shown(text)}"]
    if text.partition("/")[0] != str(ip):
        return [f"must be written as {ip}, got {shown(text)}"]
    return []


def domains(texts: tuple[str, ...]) -> list[str]:
    """Names of DNS, each perhaps with a path or a wildcard.  They become part of HAProxy's configuration."""
    problems = []
    for text in texts:
        name, slash, path = text.partition("/")
        if "://" in text:
            problems.append(f"must be a name without a scheme, such as shop.example.org, got {shown(text)}")
        elif not name.isascii():
            problems.append(f"must be written in ASCII, as DNS has it (xn--…), got {shown(text)}")
        elif not _DOMAIN.fullmatch(name.removeprefix("*.")) or len(name) > _LONGEST_DOMAIN:
            problems.append(
                f"must be a name such as shop.example.org or *.example.org, without a port, got {shown(text)}"
            )
        elif name.startswith("*.") and name.count(".") < 2:
            problems.append(f"must have two labels after *, as in *.example.org, got {shown(text)}")
        elif not _PREFIX.fullmatch(slash + path):
            problems.append(f"must have a path of letters, digits and . _ ~ - /, got {shown(text)}")
    return problems


def redirected_names(texts: tuple[str, ...]) -> list[str]:
    """Whole names of DNS."""
    return [
        f"must be a name such as www.example.org, in ASCII and without a path, a port or *, got {shown(text)}"
        for text in texts
        if not _DOMAIN.fullmatch(text) or len(text) > _LONGEST_DOMAIN
    ]


def port(number: int) -> list[str]:
    """A port that the proxy does not have itself."""
    if number in (80, 443, 12443, 12444):
        return [
            f"must not be {number}, which the proxy uses. Let the service listen on another port, such as"
            " 8000"
        ]
    return [] if 1 <= number <= 65535 else [f"must be from 1 to 65535, got {shown(number)}"]


def environment(variables: tuple[tuple[str, str], ...], *, is_for_shell: bool = True) -> list[str]:
    """Variables with valid names, without duplicates, and with valid values.

    The values, which may be secret, are not shown.
    """
    problems = []
    for name, value in variables:
        if "\0" in value:
            problems.append(f"sets {shown(name)} to a value that contains a NUL")
        if not limits.is_utf8(value):
            problems.append(f"sets {shown(name)} to a value that is not UTF-8")
    names = [name for name, _ in variables]
    for name, count in Counter(names).items():
        if count > 1:
            problems.append(f"sets {name} {count} times: keep one of them")
    for name in names:
        if is_for_shell and not re.fullmatch("[A-Za-z_][A-Za-z0-9_]*", name):
            expected = "names of letters, digits and '_' that do not start with a digit"
            problems.append(f"expects {expected}, got {shown(name)}")
        elif not re.fullmatch(r"[\w.:@+\[\]-]+", name, re.ASCII):
            problems.append(f"expects names of letters, digits and _ . : @ + - [ ], got {shown(name)}")
    return problems


def open_files(number: int) -> list[str]:
    """At most the kernel's default for fs.nr_open."""
    return [] if 64 <= number <= 1048576 else [f"must be from 64 to 1048576, got {shown(number)}"]


def limit(number: int) -> list[str]:
    """The time limit of a job."""
    return [] if 1 <= number <= 7 * 24 * 3600 else [f"must be from 1 second to a week, got {shown(number)}"]


def secret_names(names: tuple[str, ...]) -> list[str]:
    """Names of secrets, which become those of variables."""
    if any("=" in name for name in names):
        return ["expects only the name of a secret. Its value comes from the variable of that name"]
    return environment(tuple((variable_of(name), "") for name in names))


def variable_of(secret: str) -> str:
    """The variable of a secret: its name, without the `APPLICATION.` that may start it."""
    return re.sub(rf"^{APPLICATION_NAME}\.", "", secret)


def source(text: str) -> list[str]:
    """A path, or a URL with its checksum."""
    if not limits.is_line(text):
        return [f"must be a path or a URL on one line, got {shown(text)}"]
    if not is_url(text):
        return []
    if "@" in text.split("/")[2]:
        return ["must not contain a user or a password. Download the archive, and name the file"]
    if not text.startswith(("http://", "https://")):
        return [f"must be a path, or an http or https URL, got {shown(text)}"]
    if not re.fullmatch(r"[!-\"$-~]+#sha256=[0-9A-Fa-f]{64}", text):
        return [f"must end in #sha256= and the checksum that sha256sum prints, got {shown(text)}"]
    return []


def is_url(text: str) -> bool:
    """Whether the source of a program is a URL, not a path."""
    return re.match(r"[a-z][a-z0-9+.-]*://", text) is not None


def shell_command(text: str) -> list[str]:
    """A command for /bin/sh."""
    if "\0" in text or not limits.is_utf8(text) or len(text) > _LONGEST_SCRIPT:
        return [f"must be text of at most {_LONGEST_SCRIPT} characters. Put longer scripts into the source"]
    return []


def seconds(number: int) -> list[str]:
    """The time limit of an operation."""
    return [] if 1 <= number <= 3600 else [f"must be from 1 to 3600 seconds, got {shown(number)}"]


def copies(text: str) -> list[str]:
    advice = ". To run none for a while: fab service.stop NAME ID" if text == "0" else ""
    return [predicate + advice for predicate in _copies(text)]


def max_wait(number: int) -> list[str]:
    """The proxy gives up a silent request after ten minutes."""
    return [] if 0 <= number <= 300 else [f"must be from 0 to 300 seconds, got {shown(number)}"]


def probe(text: str) -> list[str]:
    """Why a node could not run a probe."""
    if text.startswith("/"):
        return command_line(text)
    if text.startswith("tcp:"):
        host, _, port = text.removeprefix("tcp:").rpartition(":")
        host = host or "127.0.0.1"
    elif text.startswith("http://"):
        authority = text.removeprefix("http://").partition("/")[0]
        if not re.fullmatch(r"http://[^/?#][!#-&(-\[\]-~]*", text):
            wrong = "contains characters that a URL cannot contain: write them as %XX (a space is %20)"
            return [f"{wrong}, got {shown(text)}"]
        if "@" in authority:
            secret = "contains a user name, which requires a program as probe, such as '/usr/bin/curl -fsu …'"
            return [f"{secret}, got {shown(text)}"]
        if ":" not in authority.rpartition("]")[2]:
            authority += ":80"
        host, _, port = authority.rpartition(":")
    elif text.startswith("https://"):
        return [f"needs a program that speaks TLS, such as '/usr/bin/curl -fsk URL', got {shown(text)}"]
    else:
        forms = "an absolute path, tcp:PORT, tcp:HOST:PORT or http://HOST:PORT/PATH, such as tcp:8080"
        return [f"must be a command line that starts with {forms}, got {shown(text)}"]
    problems = []
    if not _HOST.fullmatch(host):
        problems.append(f"must have a host name or address, got {shown(host)} in {shown(text)}")
    if not re.fullmatch(r"[0-9]{1,5}", port) or not 1 <= int(port) <= 65535:
        problems.append(f"must have a port from 1 to 65535, got {shown(port)} in {shown(text)}")
    return problems


def what_runs(command: str) -> list[str]:
    """Why a service could not be a command line, or an agent with its parameters."""
    if agents.agent_of(command):
        return unreadable(command) or agents.problems(command)
    return command_line(command)


def command_line(command: str) -> list[str]:
    """Why a node could not run a command line."""
    if problems := unreadable(command):
        return problems
    program = words.split(command)[0]
    if program.startswith("/"):
        return []
    if "/" in program:
        rule = f"must start with the absolute path of a program, got {shown(program)}"
        return [f"{rule} (a relative path needs {named('source')})"]
    return [
        f"must start with the absolute path of a program, got {shown(program)} "
        f"('command -v {words.join([program])[:60]}' on a node prints its path)"
    ]


def unreadable(command: str) -> list[str]:
    """Why a text cannot be split into words."""
    if not limits.is_utf8(command):
        return [f"is not UTF-8, got {shown(command)}"]
    if any(char < " " and char not in "\t\n" for char in command):
        return ["contains a control character"]
    try:
        return [] if words.split(command) else ["is empty"]
    except ValueError as error:
        return [f"{error}, got {shown(command)}"]


def for_a_shell(command: str, *, has_path: bool = False) -> list[str]:
    """Shell syntax in a command line or a probe, and how to use a shell.

    It is not an error for nodes: the program gets it as words, which existing services may rely on.
    `has_path`: a program may be named without its folder.
    """
    # An indented line continues the line before it.
    continued = re.sub(r"\n(?=[ \t])", " ", command)
    is_command = command.startswith("/") or is_relative_program(command)
    if has_path:
        is_command = not command.startswith(("tcp:", "http:"))
    syntax = words.shell_syntax(continued) if is_command else ""
    if not syntax:
        return []
    if not syntax.isascii():
        name = f"{unicodedata.name(syntax).lower()} (U+{ord(syntax):04X})"
        return [f"contains the character {name} outside of quotes. Retype it, or quote it"]
    if syntax == "\n":
        return [
            "has several lines, which only a shell runs one by one: /bin/sh -c '…'. If it is a single"
            " command, indent the lines after the first"
        ]
    return [
        f"contains {syntax} outside of quotes, which only a shell interprets. To use a shell:"
        f" {words.join(['/bin/sh', '-c', command.strip()])}. To pass it unchanged, quote it"
    ]


def as_address(text: str) -> str:
    """The usual one of the many spellings of an IPv6 address.  Raises ValueError for another text."""
    ip, slash, length = text.partition("/")
    return f"{ip_address(ip)}{slash}{length}"


def as_probe(text: str) -> str:
    return re.sub("^tcp://", "tcp:", text)


def as_signal(text: str) -> str:
    """`term` in capitals, and `15` by its name."""
    try:
        return Signals(int(text)).name
    except ValueError:
        return text.upper()
