"""Running other programs."""

import os
import pwd
import subprocess

# The exit codes of timeout(1).
TIMED_OUT = 124
NOT_FOUND = 127


class Result:
    """The exit code of a command, and its standard output and standard error."""

    def __init__(self, code: int, out: str = "", err: str = "") -> None:
        self.code = code
        self.out = out
        self.err = err

    @property
    def ok(self) -> bool:
        return self.code == 0

    @property
    def reason(self) -> str:
        """The last line that a failed command wrote, or else its exit code."""
        lines = (self.err or self.out).strip().splitlines()
        return lines[-1] if lines else f"exit status {self.code}"


def run(
    *command: str,
    timeout: float | None = None,
    account: pwd.struct_passwd | None = None,
    cwd: str | None = None,
    env: dict[str, str] | None = None,
    errors_to: int | None = None,
) -> Result:
    """Run a command without input.  The code is TIMED_OUT after `timeout`, NOT_FOUND if it cannot run.

    account     the user that it runs as, with that user's groups
    errors_to   a file descriptor for its standard error; its standard output is discarded then
    """
    try:
        process = subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE if errors_to is None else subprocess.DEVNULL,
            stderr=subprocess.PIPE if errors_to is None else errors_to,
            timeout=timeout,
            cwd=cwd,
            env=env,
            user=account.pw_uid if account else None,
            group=account.pw_gid if account else None,
            extra_groups=os.getgrouplist(account.pw_name, account.pw_gid) if account else None,
            check=False,
        )
    except subprocess.TimeoutExpired:
        return Result(TIMED_OUT, err=f"timed out after {timeout:.0f} s")
    except OSError as error:
        return Result(NOT_FOUND, err=str(error))

    out = (process.stdout or b"").decode(errors="ignore")
    err = (process.stderr or b"").decode(errors="ignore")
    return Result(process.returncode, out, err)


def one_line(output: str) -> str:
    """The last 400 printable characters of a program's output, in one line."""
    lines = []
    for line in output.replace("\t", " ").splitlines():
        printable = "".join(filter(str.isprintable, line))
        if printable.strip():
            lines.append(printable)
    return " | ".join(lines)[-400:]
