"""The nodes' programs run here with the Python of the tests."""

import ctypes
import os

import pytest


@pytest.fixture(autouse=True)
def memfd_create(monkeypatch: pytest.MonkeyPatch) -> None:
    """Debian's Python has this system call.  A build for older C libraries lacks it."""
    call = ctypes.CDLL(None).memfd_create
    monkeypatch.setattr(os, "memfd_create", lambda name: call(name.encode(), 1), raising=False)  # MFD_CLOEXEC
