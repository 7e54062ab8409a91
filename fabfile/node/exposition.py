"""Our metrics, for the collector `textfile` of Prometheus's node exporter."""

import os
from collections.abc import Iterable
from contextlib import suppress

from . import files

# Debian's package of the exporter makes it.
FOLDER = "/var/lib/prometheus/node-exporter"

# A name with its labels, and a value.
Sample = tuple[str, float]


def publish(name: str, samples: Iterable[Sample]) -> None:
    """Replace a file of metrics, if this node has the exporter."""
    if not os.path.isdir(FOLDER):
        return
    # Prometheus's manual, "Exposition formats": the lines of one name stand together.
    text = "".join(f"{series} {float(value)}\n" for series, value in sorted(samples))
    path = f"{FOLDER}/sirikata-{name}.prom"
    with suppress(OSError):
        if text:
            files.replace(path, text.encode())
        else:
            files.remove(path)
