"""The metrics that the shipped rules of Prometheus read, and whether a node has them."""

import re

import yaml

from .lab import Home, eventually
from .prometheus import fetch


def metrics_of_the_rules(home: Home, prefix: str = "") -> set[str]:
    """The names with that prefix that the shipped rules read."""
    groups = yaml.safe_load(home.ok("metrics.rules").out)["groups"]
    expressions = " ".join(rule["expr"] for group in groups for rule in group["rules"])
    names = set(re.findall(r"([\w:]+)\{", expressions))
    names |= set(re.findall(r"\bsirikata_\w+", expressions))
    found = {name for name in names if name.startswith(prefix)}
    assert found
    return found


def await_metrics(address: str, names: set[str]) -> None:
    """Wait until the node exporter at that address has a value of each."""

    def missing() -> set[str]:
        page = fetch(f"http://{address}:9100/metrics")
        return names.difference(re.findall(r"^\w+", page, re.MULTILINE))

    eventually(lambda: not missing(), within=30, what=f"the exporter has {sorted(missing())}")
