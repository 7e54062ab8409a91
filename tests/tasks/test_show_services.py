"""The table of services on a terminal."""

import io
import re
import sys
from dataclasses import replace

import pytest

from fabfile.core.pacemaker.views import ServiceView
from fabfile.flows.status import ApplicationView
from fabfile.tasks.show import clusters, output, services
from tests.flows.test_status import WHOLE

WEB = ServiceView(
    id="web",
    state="running",
    node="node0 node1 node2",
    address="https://guestbook.example.org",
    command="/usr/bin/gunicorn --bind 127.0.0.1:8000 app:app",
)


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


def rows_at(columns: int) -> list[list[str]]:
    """The cells of the lines below the heading."""
    terminal = Terminal()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COLUMNS", str(columns))
        patch.setenv("TERM", "xterm")
        patch.setattr(sys, "stdout", terminal)
        output.present(services.listed([WEB]))
    return [re.split(r" {2,}", line.strip()) for line in terminal.getvalue().splitlines()[2:]]


def test_the_up_of_an_application_shows_that_application_and_the_problems_of_the_cluster(
    capsys: pytest.CaptureFixture[str],
) -> None:
    status = replace(
        WHOLE,
        services=[replace(WEB, id=f"{name}-web") for name in ("blog", "shop")],
        applications=[
            ApplicationView(name=name, ids=[f"{name}-web"], volumes=[], missing=[])
            for name in ("blog", "shop")
        ],
        problems=["blog-web is not ready", "shop-web is not ready", "node1 is in standby"],
    )
    clusters.brought_up(status, ["blog"])
    printed = capsys.readouterr().out
    assert "shop" not in printed
    assert "member" not in printed
    assert f"blog-web: {WEB.address}" in printed
    assert re.findall("problem: (.*)", printed) == ["blog-web is not ready", "node1 is in standby"]


def test_a_wide_terminal_has_the_command_in_the_row_of_its_service() -> None:
    assert rows_at(120) == [["web", "running", WEB.node, WEB.address, WEB.command]]


def test_at_80_columns_neither_the_address_nor_the_command_is_folded() -> None:
    assert rows_at(80) == [["web", "running", WEB.node, WEB.address], [""], [f"web: {WEB.command}"]]


def test_the_summary_of_up_fits_80_columns_in_a_log(capsys: pytest.CaptureFixture[str]) -> None:
    clusters.brought_up(replace(WHOLE, services=[WEB]))
    printed = capsys.readouterr().out
    assert f"curl -k {WEB.address}" in printed
    assert max(map(len, printed.splitlines())) <= 80


@pytest.mark.parametrize("is_kept", [True, False])
def test_the_summary_of_up_promises_dns_records_only_while_they_are_kept(
    capsys: pytest.CaptureFixture[str], is_kept: bool
) -> None:
    clusters.brought_up(replace(WHOLE, services=[WEB], dns=["guestbook.example.org"], dns_kept=is_kept))
    printed = capsys.readouterr().out
    assert ("the cluster keeps its DNS records" in printed) == is_kept
    assert "point guestbook.example.org" not in printed
