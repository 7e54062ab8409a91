"""Metrics: Prometheus exporters on every node."""

lazy from . import scrape as scrape
