"""Downloads from the Debian mirrors of this host.  Its own apt does them, so its proxy, certificates,
passwords and lists of mirrors apply: apt.conf(5), apt_auth.conf(5), apt-transport-mirror(1)."""

import os
import re
import shutil
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from urllib.parse import unquote, urlsplit

_MACHINE = Path(__file__).with_name("machine")
_HELPER = "/usr/lib/apt/apt-helper"
# Seconds in which a mirror must answer a probe.  apt alone waits for minutes if packets are dropped.
_PROBE_TIMEOUT = 6
# Seconds for which the result of a probe holds, and the list of the host's mirrors.
_PROBE_LIFETIME = 3
_URLS_LIFETIME = 60
# A failure holds longer, so that the retries of one apt command do not each wait for a probe.
_FAILURE_LIFETIME = 10
_TIMED_OUT = 124  # timeout(1)


class DownloadError(Exception):
    """Why a file is not available, for the user of a machine's apt."""

    def __init__(self, reason: str, status: HTTPStatus = HTTPStatus.BAD_GATEWAY) -> None:
        super().__init__(reason)
        self.status = status


class Mirrors:
    """The mirrors of the archives `debian` and `debian-security`."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._urls: dict[str, str] = {}
        self._urls_expire = 0.0
        self._problems: dict[str, str] = {}
        self._problems_expire = 0.0

    def download(self, archive: str, path: str, target: Path) -> None:
        """Write a file of the archive to `target`, in a folder of its own.  Raises DownloadError."""
        problem = _fetch(f"{self._reachable_url(archive)}/{path}", target)
        if re.search(r"^404 |No such file|File not found", problem):
            raise DownloadError("Not Found", HTTPStatus.NOT_FOUND)
        if not problem and path.endswith(".deb") and not _is_package(target):
            problem = "the answer is not a package"
        if problem:
            raise DownloadError(f"The host's Debian mirror failed: {problem}")

    def _reachable_url(self, archive: str) -> str:
        with self._lock:
            if time.monotonic() > self._problems_expire:
                self._probe_all()
            if archive not in self._urls:
                raise DownloadError(f"The host's apt has no source for {archive}", HTTPStatus.NOT_FOUND)
            if problem := self._problems[archive]:
                # install-packages knows the first words, and does not try again.
                reason = f"The host cannot reach its Debian mirror ({problem}). Check 'apt-get update' there"
                raise DownloadError(reason, HTTPStatus.SERVICE_UNAVAILABLE)
            return self._urls[archive]

    def _probe_all(self) -> None:
        """All at once: apt asks for one archive after the other, and the timeouts would add up."""
        if time.monotonic() > self._urls_expire:
            self._urls = _host_urls()
            self._urls_expire = time.monotonic() + _URLS_LIFETIME
        with ThreadPoolExecutor() as pool:
            problems = pool.map(_probe, self._urls.values())
        self._problems = dict(zip(self._urls, problems, strict=True))
        lifetime = _FAILURE_LIFETIME if any(self._problems.values()) else _PROBE_LIFETIME
        self._problems_expire = time.monotonic() + lifetime


def _host_urls() -> dict[str, str]:
    output = subprocess.check_output([_MACHINE, "mirrors"], text=True)
    return dict(line.split("\t") for line in output.splitlines())


def _probe(mirror: str) -> str:
    """Why the mirror does not answer; empty if it does, even if it lacks or refuses the small file."""
    with tempfile.TemporaryDirectory(prefix="sirikata-archive-") as folder:
        problem = _fetch(f"{mirror}/README", Path(folder, "file"), _PROBE_TIMEOUT)
    return "" if re.search(r"^4\d\d |No such file|File not found", problem) else problem


def _fetch(url: str, target: Path, timeout: int = 0) -> str:
    """Returns apt's reason if the download fails, else nothing.  `timeout` is in seconds; 0 is none."""
    # The machine's apt retries.
    options = ["-o", "Acquire::Retries=0"]
    # Downloads at the same time would overwrite each other's copy of a list of mirrors in the host's folder.
    options += ["-o", f"Dir::State::lists={target.parent}"]
    # For file:, apt would only make a link.
    url = re.sub(r"^file:", "copy:", url)

    parts = urlsplit(url)
    if parts.username:  # every account can read a command line
        host = parts.netloc.rpartition("@")[2]
        url = parts._replace(netloc=host).geturl()
        login = f"login {unquote(parts.username)} password {unquote(parts.password or '')}"
        netrc = target.with_name("auth.conf")
        netrc.touch(0o600)
        netrc.write_text(f"machine {parts.scheme}://{host} {login}\n")
        options += ["-o", f"Dir::Etc::netrc={netrc}"]

    # apt gives up root for the download if its own account may write there.
    with suppress(LookupError, PermissionError):
        shutil.chown(target.parent, "_apt")

    command = ["timeout", str(timeout), _HELPER, *options, "download-file", url, str(target)]
    if by_hash := re.search(r"/by-hash/SHA256/(\w+)$", url):
        command.append(f"SHA256:{by_hash[1]}")
    environment = {**os.environ, "LC_ALL": "C"}
    result = subprocess.run(command, capture_output=True, errors="replace", env=environment, check=False)

    if result.returncode == 0:
        return ""
    if result.returncode == _TIMED_OUT:
        return f"no answer within {timeout} s"
    error = re.search(r"^E: (?:Failed to fetch \S+ +)?(.+)", result.stderr, re.MULTILINE)
    # apt cuts a status line at 360 characters.
    return error[1][:200] if error else f"apt-helper exited with {result.returncode}"


def _is_package(path: Path) -> bool:
    """deb(5).  The login page of a hotel's network must not stay in the cache under a package's name."""
    with path.open("rb") as file:
        return file.read(8) == b"!<arch>\n"
