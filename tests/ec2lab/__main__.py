"""`python -m tests.ec2lab`: the laboratory in a process of its own, and its variables in a file."""

import argparse
import contextlib
import os
import shlex
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from itertools import takewhile
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .laboratory import Laboratory

_DESCRIPTION = """\
An API that behaves like EC2, on this machine, with a real machine behind each instance (as root).
Runs until it is interrupted.  Once it is ready, and no earlier, there is a file that sets shell variables:

  rm -f lab.env
  python -m tests.ec2lab --env=lab.env &
  until [ -e lab.env ] || ! kill -0 $!; do sleep 1; done
  . ./lab.env
"""


def _parser() -> argparse.ArgumentParser:
    from .control import USAGE

    parser = argparse.ArgumentParser(
        prog="python -m tests.ec2lab",
        description=_DESCRIPTION,
        epilog="To control it while it runs:\n\n" + USAGE,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("--env", type=Path, default=Path("lab.env"), metavar="FILE", help="that file (default: lab.env)")
    add("--stock", action="store_true", help="boot stock images, which install everything themselves")
    add("--firewall", action="store_true", help="reject what security groups do not admit")
    add("--purge", action="store_true", help="only remove what a killed laboratory left behind")
    add("--no-machines", action="store_true", help="answer only; boot no real machine for an instance")
    add("--private", action="store_true", help="give instances no public addresses")
    add("--port", type=int, default=0, help="where to listen on this machine (default: anywhere)")
    add("--region", default="eu-central-1")
    add("--fault", action="append", default=[], metavar="CODE[:ACTION[:TIMES]]", help="refuse calls")
    add("--piped", action="store_true", help=argparse.SUPPRESS)
    return parser


def main() -> int:
    given = _parser().parse_args()
    as_user = os.geteuid() != 0
    if given.purge:
        return _purge(as_user)
    if not given.piped:
        given.env.unlink(missing_ok=True)  # of a laboratory that was killed
    if as_user and not given.no_machines and not given.piped:
        return _as_root(given.env)
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]  # what is meant for a real account may be wrong here, such as a profile
    over = threading.Event()
    _on_signal(over.set)
    with _laboratory(given) as laboratory:
        for fault in given.fault:
            code, action, times = [*fault.split(":"), "", ""][:3]
            laboratory.fail(code, action, times=int(times or 1))
        if given.piped:
            print(_variables(laboratory), flush=True)  # an empty line ends them
            threading.Thread(target=_at_end_of_input, args=[over.set], daemon=True).start()
            over.wait()
        else:
            with _published(given.env, _variables(laboratory)):
                over.wait()
    return 0


def _purge(as_user: bool) -> int:
    from .hypervisor import purge_abandoned

    if as_user:
        os.execvp("sudo", ["sudo", "-n", sys.executable, "-m", "tests.ec2lab", "--purge"])
    print("\n".join(purge_abandoned()), file=sys.stderr)
    return 0


def _as_root(env: Path) -> int:
    """Run the laboratory through sudo, and end it with this process.

    A user may not signal what runs as root, so it ends when its standard input does.
    """
    command = ["sudo", "-n", sys.executable, "-m", "tests.ec2lab", *sys.argv[1:], "--piped"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdin
        assert process.stdout
        _on_signal(process.stdin.close)
        variables = "".join(takewhile(str.strip, process.stdout))
        if not variables:
            return process.wait()
        with _published(env, variables):
            return process.wait()


def _on_signal(act: Callable[[], object]) -> None:
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: act())


def _at_end_of_input(act: Callable[[], object]) -> None:
    sys.stdin.read()
    act()


@contextlib.contextmanager
def _published(env: Path, variables: str) -> Iterator[None]:
    """The file, whole from its first moment to its last, as long as the laboratory is there."""
    new = env.with_name(f".{env.name}.{os.getpid()}")
    new.touch(mode=0o600)
    new.write_text(variables, encoding="utf-8")
    new.replace(env)
    print(f"The laboratory is ready: . {env if env.is_absolute() else f'./{env}'}", file=sys.stderr)
    try:
        yield
    finally:
        if env.exists() and env.read_text(encoding="utf-8") == variables:  # else it is another's by now
            env.unlink()


def _laboratory(given: argparse.Namespace) -> Laboratory:
    from .laboratory import Laboratory  # which takes seconds to load

    return Laboratory(
        machines=not given.no_machines,
        stock=given.stock,
        firewall=given.firewall,
        public=not given.private,
        port=given.port,
        region=given.region,
    )


def _variables(laboratory: Laboratory) -> str:
    """What a shell reads to take the laboratory for EC2."""
    from .laboratory import MISLEADING

    exports = [f"export {name}={shlex.quote(value)}" for name, value in laboratory.environment.items()]
    return "\n".join([*exports, f"unset {' '.join(MISLEADING)}", ""])


if __name__ == "__main__":
    sys.exit(main())
