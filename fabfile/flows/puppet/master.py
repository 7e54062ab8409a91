"""The cluster's Puppet master: its setup, and the files that it serves."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache

from ...core.errors import ClusterError, UsageError
from ...core.look import Question
from ...core.preview import Step
from ...core.puppet import master as core
from ...core.puppet import shared
from ...core.puppet.files import File, Layout, Secrets, checksums, digest, pack
from ...core.templates import NODE_PACKAGE, ROOT, script
from ...effects import changes
from ...node.shared.contract import VERSION
from ..session import Session
from . import archives, host
from .host import MasterHost

DATA = ROOT / "data" / "puppet"
# Seconds without output: a start, and before it the installation of the server.
TIMEOUT = core.START_TIMEOUT + 600.0


@dataclass(frozen=True, kw_only=True)
class MasterResult:
    """The changes of a master: paths on it; whether its server was restarted or reloaded."""

    certname: str
    changed: tuple[str, ...]
    restarted: bool

    @property
    def unchanged(self) -> bool:
        return not self.changed and not self.restarted


def certname(session: Session) -> str:
    """The name in the master's certificate, by which the nodes connect to it.

    A host of the user's is checked once; the Puppet server is installed if it is missing.  Raises UsageError
    with every conflicting setting there.
    """
    if session.spec.own_master:
        return core.own_certname(session.spec)
    if known := session.store.state().master_certname:
        return known
    with session.report.step(f"check the Puppet master {session.spec.puppet_master}"):
        name = _server_name(session, _look(session, host.find(session)))
    if problems := shared.name_problems(name, session.spec):
        raise UsageError(problems)
    session.store.update_state(master_certname=name)
    return name


def configure(session: Session) -> MasterResult:
    """Install all that the cluster needs on its master.  Raises ClusterError if no node exists yet."""
    if session.store.text("corosync.conf") is None:
        raise _not_booted(session)
    return prepare(session)


def prepare(session: Session) -> MasterResult:
    """Like `configure`, but before the nodes exist: with the files that are known by then."""
    _secrets(session)  # raises an error if there are no keys
    spec = session.spec
    machine = host.find(session)
    # From here on, an older tool would take the nodes back to its own programs.
    session.store.update_state(version=VERSION)
    with session.report.step("configure the Puppet master"):
        layout, certname, settings = _settings(session, machine)
        session.report.node(machine.name, "configuring the Puppet server")
        # Only the server may enter the folders of secrets.
        folders = [layout.clusters(), layout.clusters(spec.name), layout.clusters(spec.name, "files")]
        answer = machine.sudo(
            core.put_script(spec, layout, own=spec.own_master),
            stdin=pack(_files(session, layout, settings), folders),
            timeout=TIMEOUT,
        )
        lines = answer.out.splitlines()
        archives.supply(session, machine)
        lines += machine.sudo(core.code_script(spec)).out.splitlines()
        changed = tuple(line.removeprefix("changed ") for line in lines if line.startswith("changed "))
        result = MasterResult(certname=certname, changed=changed, restarted="restarted" in lines)
        session.report.node(
            machine.name, "unchanged" if result.unchanged else f"{len(changed)} files changed"
        )
    return result


def begin(session: Session, then: Sequence[Step] = ()) -> None:
    """Begin the configuration of the master; `then`: the steps after it."""
    if session.store.text("corosync.conf") is None:
        raise _not_booted(session)

    def steps() -> list[Step]:
        """The steps of configure(): the files that differ."""
        machine = host.find(session)
        installed = script("puppet/environment.sh", "puppet/master-installed.sh")
        if not session.spec.own_master and not machine.sudo(installed, check=False).ok:
            return [Step(machine.name, "install the Puppet server, then the cluster's files")]
        layout, _, settings = _settings(session, machine, install=False)
        sums = checksums({file.path: file.content for file in _files(session, layout, settings)})
        differing = machine.sudo(script("puppet/master-differing.sh"), stdin=sums.encode()).out.splitlines()
        return [Step(machine.name, "install files", tuple(differing))] if differing else []

    changes.begin(steps, *then)


def catalog(session: Session) -> str:
    """A digest of the nodes' catalogs, without corosync's files, which others change, too."""
    layout = Layout()
    files = core.cluster_files(session.spec, layout, Secrets("", b""), None, data())
    return digest({file.path: file.content for file in files if not file.path.startswith(layout.clusters())})


def corosync_files(session: Session) -> dict[str, bytes]:
    """Corosync's files as the nodes are to have them, by path; none as long as there are none."""
    conf = session.store.text("corosync.conf")
    authkey = session.store.secret("authkey")
    if conf is None or authkey is None:
        return {}
    return {"/etc/corosync/authkey": authkey, "/etc/corosync/corosync.conf": conf.encode()}


def drift(session: Session) -> Question[tuple[str, ...]]:
    """The differences on a master of the cluster's own."""
    layout = Layout()
    return core.drift(session.spec, _files(session, layout, _own_settings(session)))


def differences(session: Session) -> tuple[str, ...]:
    """The files that differ on any master, and the problems of its server.  Raises ClusterError."""
    spec = session.spec
    if spec.own_master:
        return host.ask(session, drift(session))

    setup = Question(shared.look_script(spec, install=False), lambda result: shared.parse_look(result.out))
    server = host.ask(session, setup)
    if problems := shared.problems(server, spec, spec.puppet_master):
        raise UsageError(problems)
    files = _files(session, server.layout, _shared_settings(session, server))
    return host.ask(session, core.drift(spec, files, server.layout))


def publish(session: Session, file: str, content: bytes) -> None:
    """Replace a file such as `corosync.conf` on a configured master, which starting nodes get from there."""
    host.find(session).sudo(core.publish_script(session.spec, file, len(content)), stdin=content)


def _secrets(session: Session) -> Secrets:
    """Raises ClusterError if the cluster has none yet."""
    token = session.store.secret("token")
    authkey = session.store.secret("authkey")
    if token is None or authkey is None:
        raise _not_booted(session)
    return Secrets(token.decode().strip(), authkey)


def _files(session: Session, layout: Layout, settings: list[File]) -> list[File]:
    """All files of the master, first the programs that sign requests and choose a node's environment."""
    conf = session.store.text("corosync.conf")
    served = data()
    autosign = served["master/autosign"].replace(b"#!/usr/bin/ruby", f"#!{layout.ruby}".encode(), 1)
    return [
        File(path=layout.tool("autosign"), content=autosign, mode=0o755),
        File(path=layout.tool("classify"), content=served["master/classify"], mode=0o755),
        *settings,
        *core.cluster_files(session.spec, layout, _secrets(session), conf, served),
    ]


def _settings(
    session: Session, machine: MasterHost, *, install: bool = True
) -> tuple[Layout, str, list[File]]:
    """The server's folders, certname and settings; to a server of the user's, only missing ones are added."""
    if session.spec.own_master:
        layout = Layout()
        return layout, core.own_certname(session.spec), _own_settings(session)
    server = _look(session, machine, install=install)
    return server.layout, _server_name(session, server), _shared_settings(session, server)


def _server_name(session: Session, server: shared.Look) -> str:
    return shared.server_name(server, session.spec, session.store.state().master_certname)


def _shared_settings(session: Session, server: shared.Look) -> list[File]:
    settings = shared.shared_files(server, _server_name(session, server))
    if server.is_made_here:
        settings += core.tuned_files(server.layout)
        settings.append(core.prolonging_file(server.layout, data()))
    return settings


def _own_settings(session: Session) -> list[File]:
    spec = session.spec
    return [*core.own_files(spec), core.prolonging_file(Layout(), data()), *core.updates_files(spec, data())]


def _look(session: Session, machine: MasterHost, *, install: bool = True) -> shared.Look:
    """A server of the user's, installed if missing.  Raises UsageError with every conflicting setting."""
    look = shared.look_script(session.spec, install=install)
    server = shared.parse_look(machine.sudo(look, timeout=TIMEOUT).out)
    if problems := shared.problems(server, session.spec, machine.name):
        raise UsageError(problems)
    return server


def _not_booted(session: Session) -> ClusterError:
    return ClusterError(
        f"{session.spec.name!r} has no files for a Puppet master yet. Boot it first: fab up"
        f" {session.spec.name}"
    )


@cache
def data() -> Mapping[str, bytes]:
    """The files that a master serves, by their path below data/puppet.  The nodes' package is among them."""
    files = {path.relative_to(DATA).as_posix(): path for path in DATA.rglob("*") if path.is_file()}
    for path in NODE_PACKAGE.rglob("*.py"):
        files[f"{core.SERVED_PACKAGE}/{path.relative_to(NODE_PACKAGE).as_posix()}"] = path
    return {name: files[name].read_bytes() for name in sorted(files)}


def modules() -> dict[str, bytes]:
    """The files of the master's modules, by their path below the modules folder."""
    top = "modules/"
    return {path.removeprefix(top): content for path, content in data().items() if path.startswith(top)}
