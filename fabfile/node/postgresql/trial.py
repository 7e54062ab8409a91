"""Try settings on an empty temporary server, before a real server gets them."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from . import scratch
from .server import Failure, Server, output, run

# Patroni silently replaces smaller values by its defaults: "Patroni configuration" in its manual.
_MINIMUM = {
    "max_connections": (25, ""),
    "max_locks_per_transaction": (32, ""),
    "max_replication_slots": (4, ""),
    "max_worker_processes": (2, ""),
    "wal_keep_size": (16, "MB"),
}


def rejected(live: Server, settings: Mapping[str, str], base: str = "") -> dict[str, str]:
    """Why PostgreSQL rejects settings, by their names; by the empty name if no single one is the cause.

    `base` is the configuration that they are added to.
    """
    with scratch.private_folder() as folder:
        empty = replace(live, data=folder / "data")
        output(live.program("initdb"), "--no-sync", "--encoding=UTF8", "--locale=C.UTF-8", str(empty.data))

        base = _base(live, folder) + base
        reasons = {}
        valid = {}
        for name, value in settings.items():
            if reason := _value_problem(empty, name, value):
                reasons[name] = reason
            else:
                valid[name] = _beside(live, name, value)
        return reasons | _start_problems(empty, valid, base)


def _base(live: Server, folder: Path) -> str:
    """What the real server has by default, and the user's settings may build on."""
    certificate = str(live.etc / "server.pem")
    if not Path(certificate).exists():
        certificate = str(folder / "server.pem")
        request = ("req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=trial")
        output("openssl", *request, "-keyout", certificate, "-out", certificate)
    return _configuration({"ssl": "on", "ssl_cert_file": certificate, "ssl_key_file": certificate})


def _value_problem(empty: Server, name: str, value: str) -> str:
    # A file, because a value may be a secret.  PostgreSQL logs the cause before its fatal summary.
    (empty.data / "postgresql.conf").write_text(_configuration({name: value}), encoding="utf-8")
    done = run(empty.program("postgres"), "-C", name, "-D", str(empty.data))
    if done.returncode != 0:
        reason = scratch.reason(done.stderr.replace("LOG: ", "FATAL: "))
        return reason.partition(f' in file "{empty.data}')[0]
    if name in _MINIMUM:
        minimum, unit = _MINIMUM[name]
        if int(done.stdout) < minimum:
            return f"Patroni needs at least {minimum}{unit}"
    return ""


def _beside(live: Server, name: str, value: str) -> str:
    """The value that has the same effect on a server that runs beside the live one."""
    if name.startswith("ssl_") and name.endswith(("_file", "_dir")) and value:
        return str(live.data / value)
    if name == "huge_pages":
        with suppress(Failure):
            if live.query("show huge_pages") == "on":
                return "try"  # the live server holds the pages
    return value


def _start_problems(empty: Server, settings: Mapping[str, str], base: str) -> dict[str, str]:
    """Missing libraries and files, too much memory, and values that contradict each other."""
    reason = _start_problem(empty, settings, base)
    if not reason:
        return {}
    for name in settings:
        others = {other: value for other, value in settings.items() if other != name}
        if not _start_problem(empty, others, base):
            return {name: reason}
    return {"": reason}


def _start_problem(empty: Server, settings: Mapping[str, str], base: str) -> str:
    try:
        with scratch.running(empty, {"fsync": "off"}, base + _configuration(settings)) as server:
            server.query("select 1")
    except Failure as failure:
        return scratch.reason(str(failure))
    return ""


def _configuration(settings: Mapping[str, str]) -> str:
    lines = []
    for name, value in settings.items():
        quoted = value.replace("\\", "\\\\").replace("'", "''").replace("\n", "\\n")
        lines.append(f"{name} = '{quoted}'\n")
    return "".join(lines)
