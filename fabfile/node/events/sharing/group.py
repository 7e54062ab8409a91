"""Messages between the monitors, by a closed process group of Corosync: cpg_overview(3).

So they need no port of their own, are encrypted, and change nothing in Pacemaker's configuration.
"""

import ctypes
import json
from collections import deque
from ctypes import POINTER, byref, c_char, c_char_p, c_int, c_size_t, c_uint32, c_uint64, c_void_p
from dataclasses import dataclass
from typing import Any

_NAME = b"sirikata-events"
# corotypes.h and cpg.h
_OK = 1
_TRY_AGAIN = 6
_DISPATCH_ALL = 2
_TYPE_AGREED = 2


class _Name(ctypes.Structure):
    _fields_ = (("length", c_uint32), ("value", c_char * 128))


class _Address(ctypes.Structure):
    _fields_ = (("nodeid", c_uint32), ("pid", c_uint32), ("reason", c_uint32))


class _Vector(ctypes.Structure):
    _fields_ = (("base", c_char_p), ("length", c_size_t))


_LIST = (POINTER(_Address), c_size_t)
_Deliver = ctypes.CFUNCTYPE(None, c_uint64, c_void_p, c_uint32, c_uint32, c_void_p, c_size_t)
_Change = ctypes.CFUNCTYPE(None, c_uint64, c_void_p, *_LIST, *_LIST, *_LIST)


class _Callbacks(ctypes.Structure):
    _fields_ = (("deliver", _Deliver), ("change", _Change))


class Disconnected(Exception):
    """Corosync does not run, or has ended the connection."""


@dataclass(frozen=True)
class Membership:
    """The group has changed; by Corosync's node ids."""

    members: list[int]
    has_joiners: bool


@dataclass(frozen=True)
class Delivery:
    """A message of a member.  Each member gets its own messages, too."""

    member: int
    content: bytes


class Group:
    """A connection to the group; `member` is this node's id.  Raises Disconnected."""

    def __init__(self) -> None:
        try:
            self._library = ctypes.CDLL("libcpg.so.4")
        except OSError as error:
            raise Disconnected(str(error)) from error
        self._handle = c_uint64()
        self._received: list[Membership | Delivery] = []
        self._unsent: deque[bytes] = deque()
        # They must live as long as the connection.
        self._callbacks = _Callbacks(_Deliver(self._on_message), _Change(self._on_change))
        _require(self._library.cpg_initialize(byref(self._handle), byref(self._callbacks)))

        member = c_uint32()
        descriptor = c_int()
        try:
            _require(self._library.cpg_local_get(self._handle, byref(member)))
            _require(self._library.cpg_fd_get(self._handle, byref(descriptor)))
            _require(self._library.cpg_join(self._handle, byref(_Name(len(_NAME), _NAME))))
        except Disconnected:
            self.close()
            raise
        self.member = member.value
        self._descriptor = descriptor.value

    def fileno(self) -> int:
        return self._descriptor

    @property
    def is_congested(self) -> bool:
        """Whether messages wait, because Corosync accepts none while its membership changes."""
        return bool(self._unsent)

    def send(self, **content: object) -> None:
        """Queue a message for flush()."""
        self._unsent.append(json.dumps(content, separators=(",", ":")).encode())

    def flush(self) -> None:
        while self._unsent:
            vector = _Vector(self._unsent[0], len(self._unsent[0]))
            code = self._library.cpg_mcast_joined(self._handle, _TYPE_AGREED, byref(vector), 1)
            if code == _TRY_AGAIN:
                return
            _require(code)
            self._unsent.popleft()

    def receive(self) -> list[Membership | Delivery]:
        """What has arrived, in the order in which every member gets it."""
        code = self._library.cpg_dispatch(self._handle, _DISPATCH_ALL)
        if code != _TRY_AGAIN:
            _require(code)
        received = self._received
        self._received = []
        return received

    def close(self) -> None:
        self._library.cpg_finalize(self._handle)

    def _on_message(self, _handle: int, _name: int, member: int, _pid: int, start: int, length: int) -> None:
        self._received.append(Delivery(member, ctypes.string_at(start, length)))

    def _on_change(self, _handle: int, _name: int, *lists: Any) -> None:
        members, count, _, _, _, joined = lists
        self._received.append(Membership([members[number].nodeid for number in range(count)], joined > 0))


def _require(code: int) -> None:
    if code != _OK:
        raise Disconnected(f"error {code} of Corosync")
