"""Messages to systemd."""

import os
import socket
from contextlib import suppress


def notify(state: str) -> None:
    """sd_notify(3)"""
    address = os.environ.get("NOTIFY_SOCKET", "")
    with suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as channel:
        channel.sendto(state.encode(), socket.MSG_DONTWAIT, address.replace("@", "\0", 1))
