"""A Puppet master that also serves others: its setup, and the few settings that are added.

Puppet documentation: "Config files: puppet.conf", "Config files: fileserver.conf"; master.py.
"""

import base64
import re
from collections.abc import Mapping
from dataclasses import dataclass

from ..adhoc.membership import HOME
from ..errors import Problem, named
from ..spec.cluster import ClusterSpec
from ..spec.node import node_name
from ..templates import script
from .files import MARK, File, Layout, mount
from .master import INSTALL, LOCKED, own_certname


@dataclass(frozen=True)
class Look:
    """The output of `look_script`: the server's settings, and the texts of the relevant files."""

    settings: Mapping[str, str]
    files: Mapping[str, str]

    @property
    def is_made_here(self) -> bool:
        """Whether the cluster has installed it, on one of its hosts.  It then serves no others."""
        return self.settings.get("made_here") == "yes"

    @property
    def never_started(self) -> bool:
        return self.settings.get("never_started") == "yes"

    @property
    def has_certname(self) -> bool:
        """Whether puppet.conf names the server.  An agent on the same host has a name in its own section."""
        section = "main"
        for line in self.files.get("puppet.conf", "").splitlines():
            key = line.partition("=")[0].strip()
            if key.startswith("["):
                section = key.strip("[]")
            elif key == "certname" and section in ("main", "master", "server"):
                return True
        return False

    @property
    def layout(self) -> Layout:
        """The folders of the server."""
        confdir = self.settings["confdir"]
        ruby = "/opt/puppetlabs/puppet/bin/ruby" if confdir.startswith("/etc/puppetlabs/") else Layout.ruby
        return Layout(
            confdir=confdir,
            environments=self.settings["environmentpath"].split(":")[0],
            fileserver=self.settings["fileserverconfig"],
            ruby=ruby,
        )


def look_script(spec: ClusterSpec, *, install: bool = True) -> str:
    """Prints the setup of a server; with `install`, installs it if there is none."""
    return script(
        *((*LOCKED, *INSTALL) if install else LOCKED[:1]),
        "puppet/master-look.sh",
        cluster=spec.name,
        environment=spec.environment,
        before=f"{HOME}/before/packages",
    )


def parse_look(text: str) -> Look:
    """The output of `look_script`."""
    settings, files = {}, {}
    for line in text.splitlines():
        if line.startswith("file "):
            _, name, content = (line + " ").split(" ", 2)
            files[name] = base64.b64decode(content).decode(errors="replace")
        elif " = " in line:
            key, value = line.split(" = ", 1)
            settings[key.strip()] = value.strip()
    return Look(settings, files)


def problems(look: Look, spec: ClusterSpec, host: str) -> list[Problem]:
    """Every conflicting setting of a server, with its file, and the next step."""
    layout, settings, files = look.layout, look.settings, look.files
    conf, signed = f"{host}:{layout.confdir}/puppet.conf", f"{layout.confdir}/autosign.conf"
    found = []
    terminus, nodes = settings.get("node_terminus", ""), settings.get("external_nodes", "")
    if terminus != "plain" and (terminus, nodes) != ("exec", layout.tool("classify")):
        text = f"it already classifies nodes (node_terminus = {terminus}, external_nodes = {nodes})"
        found.append(Problem(conf, "", text))
    autosign = settings.get("autosign", "")
    if autosign not in (signed, layout.tool("autosign")):
        text = f"it already has a rule for signing requests (autosign = {autosign})"
        found.append(Problem(conf, "", text))
    # A server with default settings signs the requests of these.
    names = [line for line in files.get("autosign", "").splitlines() if line.strip() and line[0] != "#"]
    if autosign == signed and names:
        text = f"it names nodes whose requests are signed ({names[0]} ...)"
        found.append(Problem(f"{host}:{signed}", "", text))
    path = _mount_path(files.get("fileserver.conf", ""))
    if path not in ("", layout.clusters("%d", "files")):
        text = f"it already has a mount [cluster], for {path}"
        found.append(Problem(f"{host}:{layout.fileserver}", "", text))
    other = files.get("cluster", "").strip()
    if other and other != spec.id:
        text = f"it serves another cluster named {spec.name!r} ({other}): choose another name"
        found.append(Problem(host, "name", text))
    environment = files.get("environment.conf", "")
    if environment and MARK not in environment:
        text = f"it has an environment {spec.environment!r} that this tool did not create"
        found.append(Problem(host, "", text))
    if found:
        text = f"Remove these settings, or use a separate Puppet master: leave {named('puppet_master')} out."
        found.append(Problem("", "puppet_master", text))
    return found


def server_name(look: Look, spec: ClusterSpec, known: str) -> str:
    """The certname that the server is to have.  `known` is the one that the agents use, if there are any.

    Unless it is set, Puppet takes the name of its host, anew at each start.
    """
    present = look.settings["certname"]
    if look.is_made_here and known:
        return known
    if look.never_started and not look.has_certname and (look.is_made_here or _may_be_taken(present, spec)):
        return own_certname(spec)
    return present


def name_problems(certname: str, spec: ClusterSpec) -> list[Problem]:
    """Whether the agents would look for a server of that name on another machine."""
    itself = [node_name(index) for index, host in spec.hosts.items() if host.host == spec.puppet_master]
    if certname not in ("localhost", *spec.node_names) or certname in itself:
        return []
    text = (
        f"its Puppet server is named {certname}, which is another machine for the nodes: set another"
        " certname in its puppet.conf, or choose another Puppet master"
    )
    return [Problem(spec.puppet_master, "puppet_master", text)]


def _may_be_taken(name: str, spec: ClusterSpec) -> bool:
    """Whether a name means something else on the nodes, now or when the cluster grows."""
    return bool(re.fullmatch(rf"localhost(\..*)?|node\d+(\.{re.escape(spec.name)})?", name))


def shared_files(look: Look, certname: str) -> list[File]:
    """The settings of a server that also serves others: the present ones, with minimal additions."""
    layout = look.layout
    files = [File(path=layout.tool("shared"), content=f"# {MARK}\n".encode())]
    ours = {
        "autosign": layout.tool("autosign"),
        "node_terminus": "exec",
        "external_nodes": layout.tool("classify"),
    }
    missing = [f"{key} = {value}" for key, value in ours.items() if look.settings.get(key) != value]
    # A server that has served its owner keeps its way to its name.
    if (look.is_made_here or look.never_started) and not look.has_certname:
        missing.append(f"certname = {certname}")
    missing += _upkeep_settings(look)
    if missing:
        conf = look.files.get("puppet.conf", "")
        header = "[master]" if "[master]" in conf and "[server]" not in conf else "[server]"
        lines = conf.splitlines()
        if header not in map(str.strip, lines):
            lines += [*([""] if lines else []), header]
        below = [line.strip() for line in lines].index(header) + 1
        lines[below:below] = [f"# {MARK}", *missing]
        text = "\n".join(lines) + "\n"
        files.append(File(path=f"{layout.confdir}/puppet.conf", content=text.encode(), restart=True))
    mounts = look.files.get("fileserver.conf", "")
    if not _mount_path(mounts):
        text = f"{mounts.rstrip()}\n\n{mount(layout)}".lstrip()
        files.append(File(path=layout.fileserver, content=text.encode(), restart=True))
    return files


def _upkeep_settings(look: Look) -> list[str]:
    """No stored reports and long certificates, for a server of the cluster's whose owner has not chosen."""
    if not look.is_made_here:
        return []
    stated = {line.partition("=")[0].strip() for line in look.files.get("puppet.conf", "").splitlines()}
    return [
        f"{key} = {value}" for key, value in (("reports", "none"), ("ca_ttl", "50y")) if key not in stated
    ]


def _mount_path(fileserver_conf: str) -> str:
    """The path of the mount [cluster]; empty if there is none."""
    section = re.search(r"^[ \t]*\[cluster\][ \t]*\n((?:[^\[\n]*\n?)*)", fileserver_conf, re.MULTILINE)
    path = re.search(r"^[ \t]*path[ \t]+(\S+)", section.group(1), re.MULTILINE) if section else None
    return path.group(1) if path else ("?" if section else "")
