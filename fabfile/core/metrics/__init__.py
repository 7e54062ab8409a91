"""Metrics: the Prometheus exporters of the nodes, and the configuration that scrapes them."""
