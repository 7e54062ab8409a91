"""The dashboard: a live page of a cluster in the browser."""

import time
import webbrowser
from contextlib import suppress
from typing import Any

from ..console import streams
from . import cluster_named, options, task
from .show.output import line

# Seconds.  A signal that another thread receives does not end a sleep of this one.
_WAKE = 0.25


@task(
    changes=True,
    help={
        "port": "the port on 127.0.0.1 (default: any free port)",
        "no_browser": "only print the URL",
    },
)
def dashboard(c: Any, name: str, port: str = "0", no_browser: bool = False) -> None:
    """Open a live, read-only page of a cluster in the browser.

    It is served on this computer's loopback, behind a token in the URL, until Ctrl-C.
    """
    cluster = cluster_named(c, name)
    number = options.parse.number_for(cluster, port, "port")
    with suppress(KeyboardInterrupt), cluster.dashboard(port=number) as site:
        line(site.url)
        line("the dashboard runs until Ctrl-C")
        streams.flush()
        if not no_browser:
            webbrowser.open(site.single_use_url)
        while True:
            time.sleep(_WAKE)
