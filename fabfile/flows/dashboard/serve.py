"""Serve the dashboard of a cluster."""

import time
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import replace

from ...core.preview import Step
from ...core.report import Silent
from ...core.templates import ROOT
from ...effects import changes, web
from ..session import Session
from . import page
from .sources import Sources

_STATIC = ROOT / "data/dashboard"


@contextmanager
def serve(session: Session, port: int) -> Iterator[web.Site]:
    """Serve the page on loopback until the context ends.  Raises UsageError if the port cannot be used."""
    name = session.spec.name
    # Problems are shown on the page; in the terminal they would repeat every second.
    sources = Sources(replace(session, report=Silent()))

    def update(parameters: Mapping[str, str]) -> dict[str, object]:
        return page.update(sources.snapshot(parameters.get("log", "")), time.time())

    with (
        closing(sources),
        web.serve({"": lambda parameters: page.frame(name), "update": update}, _STATIC, port) as site,
    ):
        changes.begin(Step(name, f"serve its dashboard on {web.LOOPBACK}"))
        yield site
