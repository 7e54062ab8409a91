"""proxy.renewal: orders the certificates that are due, if this node is Pacemaker's coordinator.

Every node has the ACME client, so another one goes on after a loss.  data/programs/acme/renew does the work.
"""

import glob
import json
import os
import shutil
import sys
import xml.etree.ElementTree as ET

from .. import files, locks, master
from ..commands import run
from ..depot import refresh, store
from ..depot.suppliers import Supplier
from ..shared.contract import INSTALL_OWN_PACKAGES
from . import layout, sync

_TIMEOUT = 1200  # seconds for all orders


def main(_arguments: list[str]) -> int:
    settings = master.agent_settings()
    if settings is None:
        return 0
    with locks.held(store.path(".renewal")):
        client = json.loads(store.read(layout.ACME_CLIENT) or "{}")
        _place(client)
        if not client:
            return 0
        if problem := _install_package():
            print(problem, file=sys.stderr)
            return 1
        if not _is_responsible(settings):
            for path in glob.glob(f"{layout.ACME_FOLDER}/*.problem"):
                files.remove(path)
            return 0
        result = run(f"{layout.ACME_FOLDER}/renew", timeout=_TIMEOUT)

    print(result.out + result.err, end="")
    return sync.main([refresh.DELIVERED]) if result.out else 0


def _place(client: dict[str, str]) -> None:
    """Other settings may be the correction of a failure, so they also end the client's pauses."""
    folder = layout.ACME_FOLDER
    if client and all(files.read_text(f"{folder}/{name}") == text for name, text in client.items()):
        return
    shutil.rmtree(folder, ignore_errors=True)
    for name, text in client.items():
        os.makedirs(folder, mode=0o700, exist_ok=True)
        files.replace(f"{folder}/{name}", text.encode(), 0o700 if text.startswith("#!") else 0o600)


def _install_package() -> str:
    """Returns why dehydrated is missing; empty if it is there."""
    if shutil.which("dehydrated"):
        return ""
    result = run(*INSTALL_OWN_PACKAGES, "dehydrated")
    return "" if result.ok else result.reason


def _is_responsible(settings: dict[str, str]) -> bool:
    coordinator = _quorate_coordinator()
    if not coordinator:
        return False
    if coordinator == settings["certname"].partition(".")[0]:
        return True
    # If a firewall closes the coordinator's depot, its certificates never arrive here.
    try:
        with Supplier(settings, coordinator).connect(refresh.TIMEOUT) as connection:
            master.get(connection, store.serial_name(layout.ACME_CLIENT))
    except OSError:
        return True
    return False


def _quorate_coordinator() -> str:
    """The name of Pacemaker's coordinator; empty without quorum.  crm_mon(8)"""
    result = run("crm_mon", "--output-as=xml", "--exclude=all", "--include=dc", timeout=20)
    if not result.ok:
        return ""
    coordinator = ET.fromstring(result.out).find(".//current_dc[@with_quorum='true']")
    return "" if coordinator is None else coordinator.get("name", "")
