"""Metrics: Prometheus exporters on every node."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import scrape as scrape


__getattr__ = loader(__name__)
