"""Debian's Prometheus on this host's loopback.  As a program, this module only installs it."""

import json
import platform
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

from fabfile.effects.host import free_port

from .lab import call, eventually
from .programs import require

_DIRECT = build_opener(ProxyHandler({}))


def install_promtool() -> None:
    is_debian_12 = platform.freedesktop_os_release().get("VERSION_ID") == "12"
    if is_debian_12:
        require("prometheus", "prometheus")
    require("promtool", "promtool")


def install() -> None:
    require("prometheus", "prometheus")
    install_promtool()


def fetch(url: str) -> str:
    try:
        with _DIRECT.open(url, timeout=60) as response:
            return str(response.read().decode())
    except HTTPError as refusal:
        refusal.close()
        raise


@dataclass(frozen=True)
class Prometheus:
    """A server that runs."""

    url: str

    def api(self, path: str, **parameters: str) -> Any:
        return json.loads(fetch(f"{self.url}/api/v1/{path}?{urlencode(parameters)}"))["data"]

    def values(self, query: str) -> list[float]:
        return [float(series["value"][1]) for series in self.api("query", query=query)["result"]]

    def alerts(self, *states: str) -> dict[str, str]:
        """The summaries of the alerts in those states, `pending` or `firing`, by name."""
        alerts = [alert for alert in self.api("alerts")["alerts"] if alert["state"] in states]
        return {alert["labels"]["alertname"]: alert["annotations"]["summary"] for alert in alerts}

    def is_ready(self) -> bool:
        try:
            return bool(fetch(f"{self.url}/-/ready"))
        except OSError:
            return False


@contextmanager
def running(folder: Path, scrape_configuration: str, rules: str) -> Iterator[Prometheus]:
    """A server with those texts, unchanged, as docs/operations/monitoring.md puts them together."""
    install()
    (folder / "rules.yml").write_text(rules)
    (folder / "prometheus.yml").write_text(f"{scrape_configuration}rule_files: [rules.yml]\n")
    checked = call(["promtool", "check", "config", "prometheus.yml"], cwd=folder)
    assert checked.exit == 0, checked

    address = f"127.0.0.1:{free_port(0)}"
    command = [
        "prometheus",
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=data",
        f"--web.listen-address={address}",
    ]
    with (folder / "log").open("w") as log, subprocess.Popen(command, cwd=folder, stderr=log) as process:
        try:
            server = Prometheus(f"http://{address}")
            eventually(server.is_ready, within=20, what="Prometheus is ready")
            yield server
        finally:
            process.terminate()


if __name__ == "__main__":
    install()
