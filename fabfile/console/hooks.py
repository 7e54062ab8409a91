"""Exceptions that no program can catch, of threads and destructors: here they become sentences, too.

A program that imports this package as a library keeps its own hooks.
"""

import gc
import logging
import sys
import threading
import warnings
from contextlib import suppress
from functools import cache

from ..effects.ssh.options import leave_ssh_config_to_openssh
from . import failures, streams

# The sentences about threads that have ended with an unexpected exception.
died: list[str] = []


@cache
def install() -> None:
    """Prepare the standard streams and catch exceptions outside of tasks."""
    gc.freeze()  # Fabric and its modules stay in memory: Python need not search them for garbage.
    leave_ssh_config_to_openssh()
    streams.prepare()
    threading.excepthook, sys.unraisablehook = _in_thread, _unraisable
    logging.getLogger().addHandler(logging.NullHandler())  # otherwise libraries' warnings go to stderr
    if not sys.warnoptions:
        warnings.simplefilter("ignore")


def _in_thread(args: threading.ExceptHookArgs) -> None:
    if args.exc_value is None or isinstance(args.exc_value, (SystemExit, KeyboardInterrupt)):
        return
    found = failures.shown(args.exc_value, doing="a thread")
    if found.text and found.text not in died:  # many threads may report the same
        streams.err(found.text)
    died.append(found.text)


def _unraisable(args: sys.UnraisableHookArgs) -> None:
    """An exception in a destructor or while Python exits: it no longer matters."""
    if args.exc_value is not None and isinstance(args.exc_value, Exception):
        with suppress(Exception):
            failures.record(args.exc_value)
