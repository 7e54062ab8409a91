# shellcheck shell=sh
# Prints `yes` if systemd enforces IPAddressDeny.  In most containers it ignores that: systemd.resource-control(5).
probe='
import socket
try:
    socket.socket(socket.AF_INET, socket.SOCK_DGRAM).sendto(b"", ("127.0.0.1", 9))
except PermissionError:
    print("yes")'
systemd-run --quiet --wait --pipe --collect --property=IPAddressDeny=any /usr/bin/python3 -c "$probe" </dev/null
