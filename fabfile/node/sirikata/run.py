"""Prepares a node for a service, publishes the service's address in the cluster, and becomes the service.

    run --as=ID --at=NODE:ADDRESS [OPTION]... -- PROGRAM [ARGUMENT]...

It runs as root.  The program runs as --user, in /var/lib/sirikata/ID, and may also write to /run/sirikata/ID
and to its log, /var/log/sirikata/ID.log.  The configuration that --fill names is written to /run/sirikata/ID,
with @ID@, @NODE@, @ADDRESS@ and the words of --set replaced.

It waits only briefly for other services, since Pacemaker may not start them before this start has ended.
Then it fails, and is started again.
"""

import argparse
import http.client
import json
import os
import pwd
import random
import re
import shutil
import socket
import stat
import sys
import time
from collections.abc import Callable
from contextlib import closing
from functools import partial
from typing import NoReturn

from .. import files, sticky
from ..shared.contract import PLACE_PREFIX
from . import places, scene

RUNTIME = "/run/sirikata"
RETRY_INTERVAL = 0.2  # seconds
CONNECT_TIMEOUT = 2
WAIT_TIMEOUT = 10


def parse_arguments(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    add = parser.add_argument
    add("--as", dest="id", required=True, help="the service's id, which becomes its name")
    add("--at", required=True, metavar="NODE:ADDRESS", help="this node's name and address")
    add("--user", default="root", help="the user that the program runs as")
    add("--env", action="append", default=[], metavar="NAME=VALUE", help="a variable for the program only")
    add("--fill", metavar="FILE", help="a configuration with words to replace")
    add("--set", action="append", default=[], metavar="WORD=TEXT", help="replaces @WORD@")
    add("--server", metavar="N:INTERNAL:EXTERNAL", help="its number and ports in the HTTP server map")
    add("--map", metavar="HOST:PORT", help="the HTTP server map that gets them")
    add("--wait", action="append", default=[], metavar="HOST:PORT[/PATH]", help="start once this answers")
    add("program")
    add("argument", nargs="*")

    options = parser.parse_args(arguments)
    options.node, _, options.address = options.at.partition(":")
    return options


def create_folders(service: str, account: pwd.struct_passwd) -> None:
    for parent in (sticky.HOME, sticky.LOGS, RUNTIME):
        os.makedirs(parent, exist_ok=True)
        os.chown(parent, os.getuid(), -1)
        os.chmod(parent, os.stat(parent).st_mode | stat.S_ISVTX | 0o755)
    for parent in (sticky.HOME, RUNTIME):
        sticky.give_folder(f"{parent}/{service}", account.pw_uid, account.pw_gid)


def prepare_log(service: str, account: pwd.struct_passwd, arguments: list[str]) -> None:
    """With --log-file, Sirikata's programs empty their log at their start, so it is kept as ID.log.1."""
    log = f"{sticky.LOGS}/{service}.log"
    sticky.claim_file(log, account.pw_gid)
    if f"--log-file={log}" in arguments and os.path.getsize(log):
        sticky.claim_file(f"{log}.1")
        shutil.copyfile(log, f"{log}.1")


def write_configuration(options: argparse.Namespace) -> None:
    values = {"ID": options.id, "NODE": options.node, "ADDRESS": options.address}
    values.update(word.split("=", 1) for word in options.set)
    with open(options.fill) as file:
        text = re.sub("@([A-Z]+)@", lambda match: values.get(match[1], match[0]), file.read())

    path = f"{RUNTIME}/{options.id}/{os.path.basename(options.fill)}"
    files.remove(path)
    with open(path, "x") as file:  # follows no link: the folder is the program's
        file.write(text)


def retry(subject: str, attempt: Callable[[], None]) -> None:
    """Try until it succeeds, and print each new reason for a failure.  Exits after WAIT_TIMEOUT."""
    deadline = time.monotonic() + WAIT_TIMEOUT
    last_reason = ""
    while True:
        try:
            attempt()
            return
        except (OSError, http.client.HTTPException) as error:
            reason = str(error) or type(error).__name__

        if reason != last_reason:
            print(f"run: waiting for {subject}: {reason}", file=sys.stderr, flush=True)
            last_reason = reason
        if time.monotonic() > deadline:
            sys.exit(f"run: {subject} did not answer within {WAIT_TIMEOUT} s: {reason}")
        time.sleep(RETRY_INTERVAL)


def register(options: argparse.Namespace) -> None:
    """Post this node's address to the server map, which answers once the address is stored."""
    number, internal_port, external_port = options.server.split(":")
    public_name = places.read().public_name(options.node) or options.address
    entry = {
        "server": int(number),
        "service": options.id,
        "internal": f"{options.address}:{internal_port}",
        "external": f"{public_name}:{external_port}",
    }
    retry(f"the server map at {options.map}", partial(_post, options.map, json.dumps(entry)))


def _post(server_map: str, body: str) -> None:
    source = ("", random.randrange(512, 1024))  # the map demands a port that only root has: rresvport(3)
    with closing(http.client.HTTPConnection(server_map, timeout=20, source_address=source)) as connection:
        connection.request("POST", "/", body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        text = response.read().decode(errors="replace").strip()
    if response.status != 200:
        raise OSError(f"{response.status} {text}")


def check_endpoint(endpoint: str) -> None:
    """Raise OSError unless HOST:PORT accepts a connection, or HOST:PORT/PATH answers without an error."""
    address, slash, path = endpoint.partition("/")
    if not slash:
        host, _, port = address.rpartition(":")
        socket.create_connection((host, int(port)), CONNECT_TIMEOUT).close()
        return

    with closing(http.client.HTTPConnection(address, timeout=CONNECT_TIMEOUT)) as connection:
        connection.request("GET", f"/{path}")
        status = connection.getresponse().status
    if status >= 400:
        raise OSError(f"it answers {status}")


def execute(options: argparse.Namespace, account: pwd.struct_passwd) -> NoReturn:
    """Replace this process by the program."""
    if account.pw_uid != os.getuid():
        os.initgroups(account.pw_name, account.pw_gid)
        os.setgid(account.pw_gid)
        os.setuid(account.pw_uid)

    folder = f"{sticky.HOME}/{options.id}"
    # The home of the user `sirikata` is the folder of all services.
    home = folder if account.pw_dir == sticky.HOME else account.pw_dir
    os.environ.update(HOME=home, USER=account.pw_name, LOGNAME=account.pw_name)
    os.environ.update(word.split("=", 1) for word in options.env)
    os.chdir(folder)
    expected = scene.size(options.program, options.argument)
    if expected is not None:
        os.environ[scene.VARIABLE] = str(expected)
    os.execv(options.program, [options.program, *options.argument])


def main(arguments: list[str]) -> int:
    options = parse_arguments(arguments)
    if not os.access(options.program, os.X_OK):
        sys.exit(f"run: no program {options.program} on this node")
    try:
        account = pwd.getpwnam(options.user)
    except KeyError:
        sys.exit(f"run: no user {options.user} on this node")

    try:
        create_folders(options.id, account)
        prepare_log(options.id, account, options.argument)
        if options.fill:
            write_configuration(options)

        places.publish(f"{PLACE_PREFIX}{options.id}", options.address)
        places.update_files()  # before the program looks up other services
        if options.server and options.map:
            register(options)
        for endpoint in options.wait:
            retry(endpoint, partial(check_endpoint, endpoint))

        execute(options, account)
    except places.Unavailable as error:
        sys.exit(f"run: the address of {options.id} cannot be published: {error}")
    except OSError as error:
        sys.exit(f"run: {error.filename or options.program}: {error.strerror or error}")
