"""A Puppet master: the content of its files, and the scripts that install them.

Puppet documentation: "Config files: environment.conf", "External node classifiers", "SSL configuration:
autosigning certificate requests".
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict

import yaml

from ..adhoc.membership import release_program
from ..corosync.config import members
from ..fencing.configuration import can_fence
from ..fencing.metadata import packages
from ..files.transfer import Placed, place_input
from ..look import Question
from ..spec import replicas
from ..spec.cluster import ClusterSpec
from ..spec.node import MASTER_NAME, certname, node_name
from ..spec.types import DEFAULT
from ..templates import render, script
from . import software
from .files import MARK, File, Layout, Secrets, checksums, digest, mount

MODULE = "sirikata_cluster"
# The user's software in the cluster's private folder, for cluster.adopt.
SOFTWARE = "software.json"
_PYTHON = f"modules/{MODULE}/files/python"
SERVED_PACKAGE = f"{_PYTHON}/sirikata_node"
# The beginning of scripts on a master: a lock; Puppet's server in the PATH; `find_home`, which needs
# `cluster` and `id`.
LOCKED = ("puppet/environment.sh", "sh/create-lock.sh", "puppet/master-lock.sh")
INSTALL = ("puppet/install.sh.j2", "puppet/master-install.sh")
FOUND = (*LOCKED, "puppet/master-find.sh")
_PROLONG = "puppet/master-prolong.sh"
START_TIMEOUT = 300  # seconds for the server to respond; a start takes 14 to 27 s of CPU

# One JRuby, which interprets, and the first compiler only: half the start-up time, half the memory.  With the
# small code cache that goes with that compiler, Java collects garbage each time a part of it is full.  No TLS
# session tickets: agents wait 30 s for them at their first run.
# All of the heap stays in memory, so it is kept close to the 165 MiB that the server needs.
_JAVA_ARGS = (
    "-Xms208m -Xmx512m -Xmn32m -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=20 "
    "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m "
    "-Djdk.tls.server.newSessionTicketCount=0 "
    "-Djruby.logger.class=com.puppetlabs.jruby_utils.jruby.Slf4jLogger"
)
# Otherwise the C library keeps what each thread has freed: mallopt(3).
_MALLOC = "MALLOC_ARENA_MAX=1\nMALLOC_MMAP_THRESHOLD_=65536\n"
_SERVER_CONF = """# Managed by sirikata-cluster
jruby-puppet: { max-active-instances: 1, compile-mode: off }
profiler: { enabled: false }
"""


def own_certname(spec: ClusterSpec) -> str:
    """The certname of a master that is a machine of the cluster: `puppet.demo`."""
    return certname(MASTER_NAME, spec.name)


def cluster_files(
    spec: ClusterSpec, layout: Layout, secrets: Secrets, corosync_conf: str | None, data: Mapping[str, bytes]
) -> list[File]:
    """The files of one cluster on a master; none of them requires a restart of the server.

    `corosync_conf` is None before any node exists.  `data` is the tree of data/puppet, by relative path.
    """
    here, environment = layout.clusters(spec.name), f"{layout.environments}/{spec.environment}"
    texts = {
        f"{here}/cluster": f"{spec.id}\n",
        f"{here}/environment": f"{spec.environment}\n",
        f"{here}/folder": f"{environment}\n",
        # The nodes whose certificates may be signed.
        f"{here}/nodes": "".join(f"{name}\n" for name in spec.node_names),
        f"{environment}/data/cluster.yaml": hiera_data(spec, corosync_conf or ""),
    }
    if spec.provider == "adhoc":
        texts[f"{module_folder(spec, layout)}/files/take-off"] = release_program()
    files = [File(path=path, content=text.encode()) for path, text in texts.items()]
    private = {"token": f"{secrets.token}\n".encode(), "files/authkey": secrets.authkey}
    private["files/software"] = f"{software.digest(spec)}\n".encode()
    private[SOFTWARE] = json.dumps(asdict(spec.software)).encode()
    if corosync_conf is not None:
        private["files/corosync.conf"] = corosync_conf.encode()
    for name, content in private.items():  # which only root and the server may read
        files.append(File(path=f"{here}/{name}", content=content, mode=0o640, group="puppet"))
    # Before the modules: manifests/python.pp serves no package of which only a part has arrived.
    files.append(File(path=f"{environment}/{_PYTHON}.sha256", content=python_digest(data).encode()))
    for path in sorted(data):
        if path.startswith(("environment/", f"modules/{MODULE}/")):
            below = path.removeprefix("environment/")
            files.append(File(path=f"{environment}/{below}", content=data[path]))
    return files


def python_digest(data: Mapping[str, bytes]) -> str:
    """The checksum of the nodes' Python package, as manifests/python.pp computes it."""
    sources = {}
    for path, content in data.items():
        if path.startswith(f"{_PYTHON}/") and path.endswith(".py"):
            sources[path.removeprefix(f"{_PYTHON}/")] = content
    return digest(sources)


def fails_fast(spec: ClusterSpec) -> bool:
    """Whether a node reboots at once if a daemon of its Pacemaker dies.

    Of two nodes it may be the only one that knows how the other was: started anew, it would take a node that
    it then loses for one that was shut down, and start its services a second time.  A quorum device does not
    know that either.  Only with fencing.
    """
    return spec.size == 2 and can_fence(spec)


def hiera_data(spec: ClusterSpec, corosync_conf: str = "") -> str:
    """The cluster's specification as Hiera data of the module."""
    known = {member.name for member in members(corosync_conf)}
    values = {
        "provider": spec.provider,
        "types": {node_name(index): kind for index, kind in enumerate(spec.types) if kind != DEFAULT},
        "workdirs": {node_name(index): host.workdir for index, host in spec.hosts.items() if host.workdir},
        "fence_packages": packages(host.fence.agent for host in spec.adhoc.hosts if host.fence),
        "fail_fast": fails_fast(spec),
        # Nodes that corosync.conf lacks join later: corosync accepts no file without the node that it is on.
        "joining": [name for name in spec.node_names if known and name not in known],
        "software": software.by_node(spec),
        "software_digest": software.digest(spec),
        "needed_packages": software.needed_packages(spec) if spec.software else [],
        "storage_packages": replicas.packages(spec),
    }
    text = yaml.safe_dump({f"{MODULE}::{key}": value for key, value in values.items() if value}, width=1000)
    return f"---\n# {MARK}.\n{text}"


def own_files(spec: ClusterSpec) -> list[File]:
    """The settings of a server of the cluster's own."""
    layout = Layout()
    conf = render("puppet/puppet.conf.j2", certname=own_certname(spec), confdir=layout.confdir)
    return [
        File(path=f"{layout.confdir}/puppet.conf", content=conf.encode(), restart=True),
        File(path=layout.fileserver, content=mount(layout).encode(), restart=True),
        *tuned_files(layout),
    ]


def tuned_files(layout: Layout) -> list[File]:
    """Settings that make a server for one small cluster start fast and stay small."""
    environment = layout.tool("puppetserver.env")
    # Debian 12's unit looks at once whether the server lives, as its user, who may not while the process is
    # still root's, and fails then: with this type it looks once the server is executed (systemd.service(5)).
    unit = f"[Service]\nType=exec\nEnvironmentFile={environment}\nTimeoutStartSec=600\n"
    texts = {
        environment: f"# {MARK}\nJAVA_ARGS='{_JAVA_ARGS}'\n{_MALLOC}",
        f"{layout.confdir}/puppetserver/conf.d/sirikata-cluster.conf": _SERVER_CONF,
        "/etc/systemd/system/puppetserver.service.d/sirikata-cluster.conf": f"# {MARK}\n{unit}",
    }
    return [File(path=path, content=text.encode(), restart=True) for path, text in texts.items()]


def prolonging_file(layout: Layout, data: Mapping[str, bytes]) -> File:
    """The program that keeps certificates from expiring, for a server that the cluster has installed."""
    return File(path=layout.tool("prolong"), content=data["master/prolong"], mode=0o755)


def updates_files(spec: ClusterSpec, data: Mapping[str, bytes]) -> list[File]:
    """The timer by which the master's own machine looks for updates.  Nodes: manifests/upkeep.pp."""
    if spec.provider == "local":
        return []
    layout = Layout()
    source = f"modules/{MODULE}/files/updates"
    unit = "/etc/systemd/system/sirikata-updates"
    service = render(
        "puppet/master-updates.service.j2",
        program=layout.tool("record-updates"),
        record=layout.clusters(spec.name, "files", "updates"),
    )
    files = [
        File(path=layout.tool(name), content=data[f"{source}/{name}"], mode=0o755)
        for name in ("record-updates", "waiting-updates")
    ]
    files.append(File(path=f"{unit}.service", content=service.encode()))
    files.append(File(path=f"{unit}.timer", content=data[f"{source}/sirikata-updates.timer"]))
    return files


def server_setup(spec: ClusterSpec) -> str:
    """Installs and starts the cluster's own server while other machines boot; contains no secrets."""
    layout = Layout()
    files = {file.path: Placed(file.content, file.mode) for file in own_files(spec)}
    return script(
        *LOCKED,
        *INSTALL,
        "sh/input.sh",
        "files/place.sh",
        "sh/enable.sh",
        "puppet/master-begin.sh",
        environments=layout.environments,
        input=place_input(files).decode().rstrip(),
    )


def put_script(spec: ClusterSpec, layout: Layout, *, own: bool) -> str:
    """Installs the archive of `pack`, and updates the server.  Prints `changed PATH`, and `restarted`."""
    return script(
        *LOCKED,
        *(INSTALL if own else ()),
        "sh/units.sh",
        "sh/enable.sh",
        _PROLONG,
        "puppet/master-put.sh",
        "puppet/master-restart.sh" if own else "puppet/master-reload.sh",
        "puppet/master-upkeep.sh",
        own="yes" if own else "",
        cluster=spec.name,
        confdir=layout.confdir,
        environments=layout.environments,
        module=module_folder(spec, layout),
        timeout=START_TIMEOUT,
    )


def drift(
    spec: ClusterSpec, files: Sequence[File], layout: Layout | None = None
) -> Question[tuple[str, ...]]:
    """The differences on a master from all files that it should have; by default in Debian's layout."""
    layout = layout or Layout()
    asked = script(
        _PROLONG,
        "puppet/master-drift.sh",
        sums=checksums({file.path: file.content for file in files}).strip(),
        owners="\n".join(f"{file.mode:o} root {file.group} {file.path}" for file in files),
        module=module_folder(spec, layout),
        code=f"{layout.environments}/{spec.environment}/code",
        code_sha256=spec.software.code_sha256,
        pending=layout.tool("restart-pending"),
        shared="" if spec.own_master else "yes",
    )
    return Question(asked, lambda done: tuple(dict.fromkeys(done.out.splitlines())))


def module_folder(spec: ClusterSpec, layout: Layout) -> str:
    """The module's folder in the cluster's environment: clusters may have different versions of it."""
    return f"{layout.environments}/{spec.environment}/modules/{MODULE}"


def forget_script(certnames: Sequence[str]) -> str:
    """Removes certificates and requests of those names, whether the master knows them or not."""
    return script(*LOCKED, _PROLONG, "puppet/master-forget.sh", names=",".join(certnames))


def discard_authority_script() -> str:
    """Stops a server of the cluster's own, which then starts with a new certificate authority."""
    return script(*LOCKED, "puppet/master-discard-authority.sh")


def renew_authority_script(spec: ClusterSpec) -> str:
    """Restarts a server of the user's with a new certificate authority, unless that serves others too."""
    return script(*LOCKED, "puppet/master-renew-authority.sh", cluster=spec.name)


def kept_certificates(output: str) -> tuple[list[str], list[str]]:
    """The names of the cluster's certificates and of all others, if that script has kept the authority."""
    lines = [line.partition(" ") for line in output.splitlines()]
    own = [name for whose, _, name in lines if whose == "ours"]
    return own, [name for whose, _, name in lines if whose == "other"]


def publish_script(spec: ClusterSpec, file: str, size: int) -> str:
    """Installs a file of that many bytes for the cluster's nodes from its standard input."""
    return script(*FOUND, "puppet/master-publish.sh", cluster=spec.name, id=spec.id, file=file, size=size)


def published_checksum(spec: ClusterSpec, file: str) -> Question[str]:
    """The SHA-256 of a file for the cluster's nodes; empty if the master lacks it."""
    asked = script(*FOUND, "puppet/master-checksum.sh", cluster=spec.name, id=spec.id, file=file)
    return Question(asked, lambda done: done.out.strip())


def read_script(spec: ClusterSpec, path: str) -> str:
    """Prints a file of the cluster's private folder; nothing if the master lacks it."""
    return script(*FOUND, "puppet/master-read.sh", cluster=spec.name, id=spec.id, path=path)


def code_script(spec: ClusterSpec) -> str:
    """Unpacks the user's Puppet code on the master.  Prints `changed PATH` if it differed."""
    sha256 = spec.software.code_sha256
    return script(*FOUND, "puppet/master-code.sh", cluster=spec.name, id=spec.id, sha256=sha256)


def remove_script(spec: ClusterSpec) -> str:
    """Removes a cluster's files from a master."""
    parts = ("upgrades/remove_acme_client.sh", "puppet/master-remove.sh")
    return script(*FOUND, *parts, cluster=spec.name, id=spec.id)
