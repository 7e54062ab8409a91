"""Run programs on this machine, as the user or as root."""

import getpass
import os
import shutil
import socket
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress

from ..core.errors import ClusterError, Preflight, Problem, as_problems
from ..core.result import Payload, Result
from . import changes

# What a program inherits, beside what is for scripts of ours.  Everything else could change what it does or
# prints: BASH_ENV, CDPATH, LD_PRELOAD, PERL5OPT, POSIXLY_CORRECT, PYTHONPATH, SYSTEMD_LOG_LEVEL, functions of
# a shell, a language.
_INHERITED = {"HOME", "LOGNAME", "PATH", "SHELL", "TMPDIR", "USER"}
_INHERITED |= {"all_proxy", "ftp_proxy", "http_proxy", "https_proxy", "no_proxy"}
_INHERITED |= {"SSL_CERT_DIR", "SSL_CERT_FILE"}


def run(
    command: Sequence[str],
    *,
    stdin: Payload = b"",
    check: bool = True,
    on_line: Callable[[str], None] | None = None,
) -> Result:
    """Run a program in a clean environment; `on_line` hears each line of its standard output.

    Raises ClusterError, with its last lines, when it cannot start or, with `check`, when it fails.
    """
    environment = None  # all of it for ssh: the user's ssh_config may name any variable, as `${NAME}`
    if command[0] != "ssh":
        environment = {
            name: value
            for name, value in os.environ.items()
            if name in _INHERITED or name.lower() in _INHERITED or name.startswith("SIRIKATA_")
        }
        environment["LC_ALL"] = "C.UTF-8"  # for those who read its output, messages are in English
    try:
        process = subprocess.Popen(
            list(command),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=environment,
        )
    except OSError as error:
        raise ClusterError(f"cannot run {command[0]}: {error.strerror}") from error
    with process:
        assert process.stdin and process.stdout and process.stderr
        if not isinstance(stdin, bytes):  # of a program that prints nothing before it has read all
            with suppress(BrokenPipeError):  # its exit code tells whether the rest matters
                stdin(process.stdin.write)
            stdin = b""
        if on_line is None:
            out, err = process.communicate(stdin)
        else:
            process.stdin.write(stdin)
            process.stdin.close()
            lines = []
            for line in process.stdout:
                lines.append(line)
                on_line(line.decode(errors="replace").rstrip("\r\n"))
            out, err = b"".join(lines), process.stderr.read()
    done = Result(process.returncode, out.decode(errors="replace"), err.decode(errors="replace"))
    if check and not done.ok:
        raise ClusterError(f"{' '.join(command[:4])} … exited with {done.exit}: {done.last_words}")
    return done


class Pipe:
    """A running shell command whose standard input and output are a socket; it has the user's environment."""

    def __init__(self, command: str, variables: Mapping[str, str]) -> None:
        """Start the command, with more variables.  Raises ClusterError if there is no shell."""
        self.socket, theirs = socket.socketpair()
        with theirs:
            try:
                self._process = subprocess.Popen(
                    ["/bin/sh", "-c", f"exec {command}"],
                    stdin=theirs.fileno(),
                    stdout=theirs.fileno(),
                    stderr=subprocess.PIPE,
                    env={**os.environ, **variables},
                )
            except OSError as error:
                self.socket.close()
                raise ClusterError(f"cannot run /bin/sh: {error.strerror}") from error

    def passed(self, timeout: float) -> socket.socket:
        """The connected socket that the command passes on (unix(7), SCM_RIGHTS), instead of what is sent.

        Raises EOFError if it ends without one, TimeoutError after so many seconds.
        """
        self.socket.settimeout(timeout)
        _, passed, _, _ = socket.recv_fds(self.socket, 1, 1)
        if not passed:
            raise EOFError
        return socket.socket(fileno=passed[0])

    def close(self) -> str:
        """End the command.  Returns the last lines of its standard error."""
        self.socket.close()
        with self._process as process:
            try:
                process.wait(timeout=0.5)  # the end of its input ends it
            except subprocess.TimeoutExpired:
                process.kill()
            assert process.stderr
            # A child may keep it open: reading to its end could take forever.
            os.set_blocking(process.stderr.fileno(), False)
            err = process.stderr.read() or b""
        return Result(process.returncode, "", err.decode(errors="replace")).last_words


def as_root(command: Sequence[str]) -> list[str]:
    """The command that runs this one as root."""
    if os.geteuid() == 0:
        return list(command)
    kept = ["--preserve-env=SIRIKATA_LOCAL_DISK"] if os.environ.get("SIRIKATA_LOCAL_DISK") else []
    return ["sudo", "-n", *kept, *command]


def root_problems() -> list[Problem]:
    """Why this user cannot act as root; if there is a terminal, sudo prompts for the password first."""
    if os.geteuid() == 0:
        return []
    text = "root is required, but sudo is not installed: run this as root, or 'apt-get install sudo'"
    if shutil.which("sudo"):
        if run(["sudo", "-n", "true"], check=False).ok:
            return []
        prompts = sys.stdin.isatty() and not changes.active()
        if prompts and subprocess.run(["sudo", "-v"], check=False).returncode == 0:
            return []
        text = "root is required, but sudo asks for a password: run 'sudo -v' first, or run this as root"
    return as_problems([text])


def require_root() -> None:
    if problems := root_problems():
        raise Preflight(problems)


def replace_by(command: Sequence[str]) -> None:
    """Replace this process by a program, which keeps the terminal.  Raises Preflight if it is missing."""
    _prepare_handover(command)
    os.execvp(command[0], list(command))


def attend(command: Sequence[str], interrupt: Callable[[], None]) -> int:
    """Run a program with the streams of this process, and return its exit code.  Raises like replace_by().

    The program ignores Ctrl-C, which calls `interrupt` instead; a second one ends the program.
    """
    _prepare_handover(command)
    with subprocess.Popen(["sh", "-c", 'trap "" INT; exec "$@"', "sh", *command]) as process:
        try:
            try:
                return process.wait()
            except KeyboardInterrupt:
                interrupt()
                return process.wait()
        finally:
            process.terminate()


def has_terminal() -> bool:
    """Whether both the input and the output of this process are a terminal."""
    return os.isatty(0) and os.isatty(1)


def _prepare_handover(command: Sequence[str]) -> None:
    if shutil.which(command[0]) is None:
        package = "openssh-client" if command[0] == "ssh" else command[0]
        raise Preflight(f"{command[0]!r} is not installed: apt-get install {package}")
    sys.stdout.flush()
    sys.stderr.flush()


def name() -> str:
    return socket.gethostname()


def process_description() -> str:
    """This process for other people: `alice@laptop, process 4711`."""
    return f"{operator()}, process {os.getpid()}"


def operator() -> str:
    """Who runs this process, as USER@HOST; behind sudo, the user who has called that."""
    try:
        user = os.environ.get("SUDO_USER") or getpass.getuser()
    except KeyError, OSError:  # an account without a name, as in containers
        user = str(os.getuid())
    return f"{user}@{socket.gethostname()}"


def processors() -> int:
    return len(os.sched_getaffinity(0)) if sys.platform == "linux" else os.cpu_count() or 1


def memory() -> int:
    """Bytes of this machine's memory."""
    return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")


_CONNECT_TIMEOUT = 1.0  # seconds for a connection


def reaches(host: str, port: int, timeout: float = _CONNECT_TIMEOUT) -> bool:
    """Whether something accepts a connection there."""
    try:
        with socket.create_connection((host, port), timeout=timeout):
            return True
    except OSError:
        return False


def only_addresses(name: str) -> list[str]:
    """The IPv4 address of a host and its IPv6 address, without a family in which it has none, or several."""
    found: list[str] = []
    for family in (socket.AF_INET, socket.AF_INET6):
        try:
            addresses = {str(entry[4][0]) for entry in socket.getaddrinfo(name, None, family)}
        except OSError, UnicodeError:
            continue
        if len(addresses) == 1:
            found += addresses
    return found


def free_port(wanted: int) -> int:
    """A port of this computer on which nothing listens: the one that is wanted, if possible."""
    for port in (wanted, 0):
        with socket.socket() as probe:
            try:
                probe.bind(("localhost", port))
                return int(probe.getsockname()[1])
            except OSError:
                continue
    raise AssertionError("unreachable")
