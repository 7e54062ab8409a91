"""Recover software, releases and secrets from the Puppet master, for a cluster whose files are lost here."""

import json
from dataclasses import replace

from ...core import schema
from ...core.puppet.master import SOFTWARE, read_script
from ...core.releases import manifest
from ...core.spec.cluster import ClusterSpec
from ...core.spec.release import Release
from ...core.spec.service_checks import variable_of
from ...core.spec.software import Software
from ..puppet import host
from ..releases import secrets
from ..session import Session


def recover(session: Session, spec: ClusterSpec) -> ClusterSpec:
    """The specification with the master's software and releases; saves the secrets of its services.

    Without them, the next `up` would uninstall packages and prune archives.  Raises ClusterError.
    """
    master = host.find(session)
    software = json.loads(master.sudo(read_script(spec, SOFTWARE)).out or "{}")
    listed = json.loads(master.sudo(read_script(spec, f"files/{manifest.FILE}")).out or "{}")

    for service in spec.services:
        variables = listed.get("secrets", {}).get(manifest.secrets_file(service), {})
        names = [name for name in service.secrets if variable_of(name) in variables]
        secrets.save(session, {name: variables[variable_of(name)] for name in names})
    if listed.get("key"):
        secrets.save_key(session, listed["key"].encode())
    releases = tuple(schema.instance(Release, release) for release in listed.get("history", ()))
    return replace(spec, software=schema.instance(Software, software), releases=releases)
