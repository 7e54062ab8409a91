"""A host without a network: namespaces that have no link to this host, and servers of their own.

Run as a program in those namespaces, this is the servers; it exits when its standard input is closed.
"""

import socket
import struct
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler
from socketserver import BaseRequestHandler, ThreadingTCPServer, UDPServer

# The web server answers on all of them.  No cloud has a service at that link-local address.
REMOTE = "203.0.113.7"
LINK_LOCAL = "169.254.77.7"
OTHER_CLUSTER = "198.19.255.7"
NAME = "remote.test"
# On the loopback, like systemd-resolved.
_RESOLVER = "127.0.0.53"

_SETUP = f"""
set -e
ip link set lo up
for address in {REMOTE} {LINK_LOCAL} {OTHER_CLUSTER}; do ip address add $address/32 dev lo; done

# Copies of the mounts of other clusters would keep their disks busy.
findmnt -rno TARGET | grep -E '^/run/(sirikata-cluster|netns)/' | xargs -r umount -l || true
# Without /run/systemd, `machine` starts processes itself.  systemd would start them in the real network.
for folder in /run/systemd /run/netns /run/sirikata-cluster/root; do
  mkdir -p $folder
  mount -t tmpfs none $folder
done

file=$(readlink -m /etc/resolv.conf)
[ -e "$file" ] || install -D /dev/null "$file"
echo nameserver {_RESOLVER} >/run/systemd/resolv.conf
mount --bind /run/systemd/resolv.conf "$file"
exec "$@"
"""


class Island:
    """The namespaces.  Needs root."""

    def start(self) -> None:
        command = ["unshare", "--net", "--mount", "sh", "-c", _SETUP, "-", sys.executable, "-I", __file__]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._process.stdout
        assert self._process.stdout.readline() == b"ready\n"

    def stop(self) -> None:
        self._process.communicate()

    def command(self, *words: str) -> list[str]:
        """The command that runs this one there."""
        return ["nsenter", f"--target={self._process.pid}", "--net", "--mount", "--", *words]


class Web(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"hello")


class Names(BaseRequestHandler):
    """Knows the IPv4 address of NAME and nothing else (RFC 1035, 4.1)."""

    def handle(self) -> None:
        query, connection = self.request
        question = query[12 : query.index(0, 12) + 5]
        answer = b""
        if question == b"\x06remote\x04test\0" + struct.pack("!HH", 1, 1):
            answer = struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(REMOTE)
        header = query[:2] + struct.pack("!5H", 0x8180, 1, 1 if answer else 0, 0, 0)
        connection.sendto(header + question + answer, self.client_address)


if __name__ == "__main__":
    for server in (ThreadingTCPServer(("", 80), Web), UDPServer((_RESOLVER, 53), Names)):
        threading.Thread(target=server.serve_forever, daemon=True).start()
    print("ready", flush=True)
    sys.stdin.read()
