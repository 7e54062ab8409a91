"""`Cluster`: a method for each task on a cluster.

`_look`, `_do` and `_launch` open the cluster; the work is done by the flow that they call.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import TYPE_CHECKING, Any, Concatenate, ParamSpec, TypeVar, Unpack

from fabric import Group, ThreadingGroup

from .. import flows
from ..core.consent import Consent
from ..core.errors import NotFound, Unfinished, UsageError
from ..core.pacemaker.rolling import Kind, Work
from ..core.preview import FilePlan, summary
from ..core.report import Report, Silent
from ..core.spec.backup import RestoreRequest
from ..core.spec.cluster import DEFAULT_SIZE, ClusterSpec, ProviderName, new_spec, require_valid
from ..core.spec.database import Database
from ..core.spec.ec2 import Ec2Options
from ..core.spec.host import Host
from ..core.spec.node import Node
from ..core.spec.request import new_request, request_of, with_hosts
from ..core.spec.service import Service
from ..core.spec.service_options import takes
from ..effects import changes
from ..effects.ssh.options import ssh_options
from .options import Options
from .previews import preview

if TYPE_CHECKING:
    from datetime import datetime

    from invoke.config import Config

    from ..core.alerts.timeline import TimelineEvent
    from ..core.clusterfile.read import ClusterFile
    from ..core.corosync.device import DeviceView
    from ..core.ec2.launch import PlannedLaunch
    from ..core.files.transfer import Moved
    from ..core.metrics.scrape import Target
    from ..core.pacemaker.metadata import Metadata
    from ..core.pacemaker.status import FenceEvent
    from ..core.pacemaker.views import ServiceView
    from ..core.postgresql.repository import BackupCheck, Repository
    from ..core.postgresql.status import DatabaseView
    from ..core.preview import Step
    from ..core.puppet.runs import AgentRun
    from ..core.result import Result
    from ..core.services.difference import Plan
    from ..core.services.logs import LogLine
    from ..core.sirikata.presets import Planned
    from ..core.spec.alerts import Alert
    from ..core.spec.operators import Operator
    from ..core.spec.software import Kind as NeedKind
    from ..core.spec.software import Need
    from ..core.volumes.backups import VolumeBackup
    from ..effects.ssh.connection import Connection
    from ..effects.web import Site
    from ..flows.alerts.views import ReceiverView, Trial
    from ..flows.checkup import Checked
    from ..flows.corosync.distribute import Distribution, MemberView
    from ..flows.fence_drill import Drill
    from ..flows.fencing.views import FencingStatus
    from ..flows.inventory import Inventory
    from ..flows.loop import Loop
    from ..flows.node_types import Typed
    from ..flows.puppet.master import MasterResult
    from ..flows.services.deploy import Deployed, ReleaseView
    from ..flows.services.secrets import SecretView
    from ..flows.session import Session
    from ..flows.sirikata.rollout import RolledOut
    from ..flows.status import Status
    from ..flows.watch import Event

P = ParamSpec("P")
T = TypeVar("T")

_GROUPS = {"package": "packages", "user": "users", "class": "classes"}
# Seconds.  The pipelines of applications know nothing of each other, so they take turns.
_APPLICATION_LOCK_WAIT = 3600
# These run Puppet themselves, or repair what an update of the nodes' programs needs, such as the master.
_WITH_ANY_PROGRAMS = frozenset(
    {
        *("adhoc.fence", "adhoc.forget", "adhoc.replace", "fencing.confirm", "operators.remove"),
        *("cluster.nodes.import", "cluster.nodes.release", "cluster.nodes.remove", "cluster.nodes.terminate"),
        *("cluster.nodes.power-off", "cluster.nodes.power-on", "cluster.nodes.reboot"),
        *("puppet.agents.restart", "puppet.master.config", "puppet.update", "plan"),
    }
)


def _usual_wait(file: "ClusterFile") -> int:
    return 0 if file.has_cluster else _APPLICATION_LOCK_WAIT


class Cluster:
    """A cluster by its name, whether it exists yet or not.

    `report` receives the progress; the default is silent.  `config` is Fabric's configuration for the
    connections (`c.config` of a task).  The cluster's files are in the folder of SIRIKATA_CLUSTER_HOME.
    `lock_wait`: seconds to wait while another process changes it; by default SIRIKATA_CLUSTER_LOCK_WAIT.
    Every method raises NotFound for a cluster that was not created, StoreError while another process changes
    it, and NodeError or NodeFailures for nodes that fail.
    """

    def __init__(
        self,
        name: str,
        *,
        report: Report | None = None,
        config: "Config | None" = None,
        lock_wait: float | None = None,
    ) -> None:
        self.name = name
        self.lock_wait = lock_wait
        self.report = report or Silent()
        self.options = ssh_options(config)

    def __repr__(self) -> str:
        return f"Cluster({self.name!r})"

    def _look(self) -> "Session":
        """Open the cluster to read it."""
        return flows.session.reading(self.name, self.report, options=self.options)

    def _do(
        self, task: str, flow: "Callable[Concatenate[Session, P], T]", *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Call a flow that changes the cluster; `task` is shown to other processes that find it locked."""
        with self._change(task) as session:
            return flow(session, *args, **kwargs)

    def _do_with_passwords(
        self, task: str, flow: "Callable[Concatenate[Session, P], T]", *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Like _do(), for a result that no later call returns again: Unfinished carries it."""
        try:
            with self._change(task) as session:
                result = flow(session, *args, **kwargs)
        except Unfinished as error:
            error.result = result
            raise
        return result

    @contextmanager
    def _change(
        self, task: str, *, ending: bool = False, runs_up: bool = False, usual_wait: int = 0
    ) -> "Iterator[Session]":
        """Open the cluster to change it, locked against other processes, with this version on its nodes.

        `ending`: see flows/session.py.  `runs_up`: the phases of `up` follow, which update the nodes.
        `usual_wait`: the seconds to wait for the lock, unless the user says.
        Raises Unfinished at the end if the block has left out a part of its work.
        """
        wait = flows.team.lock.lock_wait(usual_wait) if self.lock_wait is None else self.lock_wait
        opened = flows.session.changing(self.name, self.report, task, self.options, ending=ending, wait=wait)
        with (
            opened as unshared,
            flows.team.lock.held(unshared, task, wait) as session,
            nullcontext() if ending else flows.alerts.history.recording(session, task),
        ):
            flows.puppet.programs.refuse_newer_cluster(session)
            if not (ending or runs_up or task in _WITH_ANY_PROGRAMS):
                flows.puppet.programs.require_current(session)
            before = session.spec
            secrets_before = "" if ending else flows.backups.secrets.mark(session)
            yield session
            if not ending:
                flows.machines.firewall.follow(session, before)
                flows.backups.secrets.follow(session, secrets_before)
            if not changes.active():
                session.require_finished()  # here, so that the timeline records a failure
        changes.begin()  # a dry run ends here if the flow had nothing to do
        session.require_finished()  # the release of the lock may have fallen short, too

    @contextmanager
    def _launch(self, task: str, *, force: bool = False, usual_wait: int = 0) -> "Iterator[Session]":
        """The same for calls that may launch machines: an error names the machines that cost money.

        `force`: allow more nodes than the host has resources for.
        """
        with (
            self._change(task, runs_up=True, usual_wait=usual_wait) as session,
            flows.nodes.charges.report_costs_on_error(session),
        ):
            if not force:
                flows.machines.boot.require_room(session.spec, session)
            yield session

    # From its beginning to its end

    @property
    def exists(self) -> bool:
        """Whether it was created.  Raises UsageError for an invalid name."""
        return flows.session.exists(self.name)

    def create(
        self,
        *,
        size: int = DEFAULT_SIZE,
        provider: ProviderName = "local",
        ec2: Ec2Options | None = None,
        hosts: Sequence[Host | str] = (),
        **options: Unpack[Options],
    ) -> ClusterSpec:
        """Save the specification without booting machines; Specification describes the options.

        Raises UsageError with every problem of it.

        `hosts` are the nodes if provider="adhoc", each a Host or `[user@]host[:port]`; their number is the
        size.
        """
        checked_hosts = flows.adhoc.hosts_of(hosts)
        spec = new_spec(self.name, provider, size=size, ec2=ec2, **options)
        if provider == "adhoc":
            spec = with_hosts(spec, checked_hosts)
        return self.define(spec)

    def define(self, wanted: ClusterSpec) -> ClusterSpec:
        """Save a specification as a new cluster, without booting machines.  Returns it with its `uid`.

        An existing cluster with the same options is kept.  Raises UsageError with every problem, also if a
        cluster of that name has other options.
        """
        spec = self._define(wanted)
        changes.begin()
        return spec

    def _define(self, wanted: ClusterSpec) -> ClusterSpec:
        flows.cluster.check_new(wanted)
        with flows.session.locked(self.name, "cluster.create") as store:
            return flows.cluster.create(wanted, store, self.report)

    def up(
        self,
        *,
        size: int | None = None,
        provider: ProviderName | None = None,
        **options: Unpack[Options],
    ) -> "Status":
        """Create the cluster if it is new, boot, provision and form it, and run its services.

        Run again, it repairs what is missing, and adds nodes if there are fewer than `size`.  `link`: the
        networks of a second link between members, `own` for a new network of a local cluster, or `off`.
        Raises UsageError if the cluster exists with more nodes, or with another value of an option that
        cannot change in place.  For the options of EC2 and for your own hosts, call create() first.
        """
        request = new_request(self.name, {"size": size, "provider": provider, **options})
        return self.bring_up(request.wanted, request.stated)

    def bring_up(
        self,
        wanted: ClusterSpec,
        given: Collection[str],
        *,
        force: bool = False,
        shrink: bool = False,
        delete_data: bool = False,
    ) -> "Status":
        """Like up(), with a whole specification.

        `given`: the options that also apply to an existing cluster, `{"size", "ec2.ttl"}`; or a mapping from
        their names to the typed texts, which are empty for the other options.
        `force`: allow more machines than this host has resources for.  `shrink`: remove surplus nodes.
        `delete_data`: go on although a volume or a Redis has lost data.
        """
        request = request_of(wanted, given)
        wanted = request.wanted
        require_valid(wanted)
        if not self.exists:
            flows.machines.boot.require_host(wanted)
            if not force:
                flows.machines.boot.require_room(wanted)
            self._define(wanted)
        with self._launch("up", force=force) as session:
            requested = flows.settings.requested(session, request, force=force, shrink=shrink)
            consent = Consent(yes=shrink, delete_data=delete_data)
            return _status_after(flows.up.prepare(session, requested, consent))

    # The cluster file

    def apply(
        self,
        file: "ClusterFile",
        *,
        yes: bool = False,
        delete_data: bool = False,
        force: bool = False,
        confirm: "Callable[[Sequence[Step]], bool] | None" = None,
        added: "Callable[[DatabaseView, Mapping[str, str]], None]" = lambda found, passwords: None,
    ) -> "Status":
        """Make the cluster match the result of read_cluster_file(); create or adopt it if this home lacks it.

        `yes`: allow the steps that delete something or undo a command; otherwise `confirm` is asked,
        also before a secret is replaced.  `delete_data`: allow the loss of data.  `added` receives
        each new database with its passwords.  Raises UsageError with every edit that cannot be applied,
        and Unfinished after the rest is applied if a source, a file or an image could not be read.
        """
        consent = Consent(yes=yes, delete_data=delete_data, confirm=confirm)
        return self.apply_with(file, consent, force=force, added=added)

    def apply_with(
        self,
        file: "ClusterFile",
        consent: Consent,
        *,
        restore: bool = False,
        time: "datetime | None" = None,
        force: bool = False,
        added: "Callable[[DatabaseView, Mapping[str, str]], None]" = lambda found, passwords: None,
    ) -> "Status":
        """Like apply(), with the user's answers as one value.

        `restore`: make a new cluster from the file's backups, as they were at a `time`, or at their end.
        The result of `clusterfile.drill()` implies that.
        """
        request = flows.clusterfile.apply.checked_request(
            consent, restore=restore, time=time, drill=file.is_drill
        )
        self._open_for(file, request, delete_data=consent.delete_data)
        with self._launch("up", force=True, usual_wait=_usual_wait(file)) as session:
            flows.clusterfile.apply.apply(session, file, consent, added, force=force, restore=request)
            return flows.status.status(session)

    def plan(self, file: "ClusterFile") -> "FilePlan":
        """The steps of apply(), from the file and the live cluster; changes nothing."""
        plans = [FilePlan(name=self.name)]

        def compare() -> None:
            self._open_for(file)
            with self._change("plan", usual_wait=_usual_wait(file)) as session:
                plans.append(flows.clusterfile.review.plan(session, file))

        steps = preview(compare).steps
        review = plans[-1]
        return FilePlan(
            name=self.name,
            steps=steps,
            unmanaged=review.unmanaged,
            unchecked=review.unchecked,
            survival=review.survival,
        )

    def _open_for(
        self, file: "ClusterFile", restore: RestoreRequest | None = None, *, delete_data: bool = False
    ) -> None:
        """Let this home have the cluster of a file."""
        if file.spec.name != self.name:
            raise UsageError(f"{file.path} describes the cluster {file.spec.name!r}, not {self.name!r}")
        if restore and not file.has_cluster:
            raise UsageError(flows.clusterfile.apply.needs_cluster(file, "restore"))
        if self.exists:
            return
        wanted = flows.clusterfile.wanted.without_contents(file)
        with flows.session.locked(self.name, "up") as store:
            flows.adopt.adopt_if_present(store, wanted, self.report, self.options)
        if not (self.exists or file.has_cluster):
            raise NotFound(
                f"{file.path} is for the cluster {self.name!r}, which this computer does not know. To fetch"
                f" it from its machines: fab cluster.adopt {self.name} --host=HOST, or --region=REGION on"
                " EC2. To create it, apply the cluster's own file first"
            )
        if not self.exists:
            flows.machines.boot.require_host(wanted)
            preview(lambda: flows.clusterfile.apply.require_new(file, Silent(), restore))
            unsaved = flows.session.unsaved(wanted, self.report, self.options)
            flows.data.restore.supersede_namesakes(unsaved, delete_data=delete_data)
            self._define(wanted)

    def remove_application(self, app: str, *, delete_data: bool = False) -> None:
        """Remove an application with all that it has.  Its backups stay.

        Raises UsageError if it has data, unless `delete_data` allows their deletion.
        """
        with self._launch("service.remove", force=True) as session:
            flows.clusterfile.apply.remove_application(session, app, delete_data=delete_data)

    def export(self, *, app: str = "") -> str:
        """The cluster as the text of a cluster file, without secrets; or else one of its applications."""
        texts: list[str] = []

        def write() -> None:
            session = flows.team.lock.latest(self._look())
            texts.append(flows.clusterfile.text.export(session, app))

        preview(write)  # so that the changes of colleagues are not saved without the lock
        return texts[0]

    def terminate(self, *, delete_data: bool = False) -> list[Node]:
        """Terminate all machines.  The specification and the services' definitions stay.

        `delete_data`: also if the cluster has databases, which are lost with their machines.
        Returns the terminated machines; none for a cluster that was destroyed before.
        """
        if flows.session.destroyed(self.name, self.report):
            return []
        with self._change("down", ending=True) as session:
            return flows.machines.terminate.terminate(session, delete_data=delete_data)

    def destroy(self) -> None:
        """Delete the cluster's files, unless it was destroyed before.

        Raises ClusterError, which lists them, while machines of it exist.
        """
        if flows.session.destroyed(self.name, self.report):
            return
        with self._change("cluster.destroy", ending=True) as session:
            flows.cluster.destroy(session)

    # Status

    def spec(self) -> ClusterSpec:
        """The specification."""
        return self._look().spec

    def show(self) -> "Inventory":
        """The specification and the machines.

        If the provider does not respond: no machines, and a warning.
        """
        return flows.inventory.known(self._look())

    def status(self, *, wait: float | None = None) -> "Status":
        """The status of nodes, quorum, coordinator and services, with failures.

        `wait`: return once nothing is `missing`, or after that many seconds.
        """
        session = self._look()
        if wait is None:
            return flows.status.status(session)
        return flows.status.wait_ready(session, wait)

    def watch(self) -> "Iterator[Status]":
        """The status, queried again for each item; never ends."""
        session = self._look()
        for _ in session.rounds():
            yield flows.status.status(session)

    def events(self, *, repair: bool = False, every: float = 10.0) -> "Iterator[Event]":
        """The initial state, then each change of a node, a service or the quorum; never ends.

        It is checked every `every` seconds.  With `repair`, up() is called when machines
        are lost, but not when they were only switched off.  Raises ClusterError if none of the machines is
        left.
        """
        return flows.watch.events(self._look, self._repair if repair else None, every)

    def _repair(self) -> list[str]:
        with self._launch("cluster.watch") as session:
            loop = flows.up.prepare(session)
            flows.up.bring_up(loop)
            return summary(loop.steps)

    def nodes(self) -> list[Node]:
        """The present nodes, by index, without the Puppet master."""
        return self._look().members()

    def members(self) -> list[Node]:
        """The same, as members of Corosync.  Raises ClusterError if there is none."""
        return flows.inventory.membership(self._look())

    def machines(self) -> "Inventory":
        """The present machines, including the Puppet master."""
        return flows.inventory.present(self._look())

    # Machines

    def boot(self, *, timeout: float | None = None, force: bool = False) -> "Status":
        """Boot, provision and form the cluster, and run its services.

        `timeout`: seconds for the machines to respond; the default depends on the provider.  `force`: allow
        more machines than this host has resources for.
        """
        with self._launch("cluster.nodes.boot", force=force) as session:
            return _status_after(flows.up.prepare(session, timeout=timeout))

    def launch(self, *, force: bool = False) -> "Inventory":
        """Start every machine that does not run, without waiting.  Returns all machines."""
        with self._launch("cluster.nodes.boot", force=force) as session:
            machines = flows.machines.boot.launch(session)[0]
            return flows.inventory.Inventory(session.spec, machines)

    def connection(self, index: int) -> "Connection":
        """Fabric's connection to that node, open, with the cluster's keys and host keys.

        It supports everything in Fabric's documentation: run, sudo, put, get, forward_local.
        """
        return flows.nodes.commands.connections(self._look(), on=index)[0]

    def connections(self) -> Group:
        """Fabric's group of the connections to every running node, by index."""
        return ThreadingGroup.from_connections(flows.nodes.commands.connections(self._look()))

    def run(
        self,
        command: str,
        *,
        on: int | None = None,
        hear: Callable[[str, str], None] | None = None,
        hide: Collection[str] = (),
    ) -> "dict[str, Result]":
        """Run a shell command line on every running node, or on one; by node name, whatever the exit codes.

        `hear` receives a node's name and lines of its output as they come, from many threads, without the
        outputs to `hide`: stdout, stderr.  A result keeps only the end of a very long output.
        """
        return flows.nodes.commands.run(self._look(), command, on=on, hear=hear, hide=hide)

    def ssh(self, index: int, *, pem: str = "", command: str = "") -> None:
        """Replace this process by an OpenSSH client on that node, with a shell or a command.

        `pem` is a private key file to use.  Raises ClusterError for a node that does not run.
        """
        flows.nodes.commands.ssh(self._look(), index, pem=pem, command=command)

    def put(self, source: str, path: str, *, on: int | None = None, sudo: bool = False) -> "dict[str, Moved]":
        """Copy a file or folder to `path` on every running node, or on one.

        With a trailing slash, into that folder.  The files belong to the account that is logged in to, with
        `sudo` to root.  Returns the copies, by node name.
        """
        return flows.nodes.transfer.put(self._look(), source, path, on=on, sudo=sudo)

    def get(self, path: str, folder: str, *, on: int | None = None, sudo: bool = False) -> "dict[str, Moved]":
        """Copy a file or folder from every running node, or from one, to FOLDER/NODE/; with `sudo`, as root.

        Returns the copies, by node name.
        """
        return flows.nodes.transfer.get(self._look(), path, folder, on=on, sudo=sudo)

    def power_off(self, index: int) -> Node:
        """Cut a node's power, as a failure would."""
        return self._do("cluster.nodes.power-off", flows.machines.power.off, index)

    def power_on(self, index: int) -> Node:
        """Switch a node on; it rejoins its cluster."""
        return self._do("cluster.nodes.power-on", flows.machines.power.on, index)

    def reboot(self, index: int) -> Node:
        """Cut a node's power and restore it."""
        return self._do("cluster.nodes.reboot", flows.machines.power.reboot, index)

    def terminate_node(self, index: int, *, force: bool = False, delete_data: bool = False) -> Node:
        """Terminate a node's machine, after its services have moved; up() launches a new one.

        `force`: even if the cluster loses its quorum; `delete_data`: even if the other nodes lack a copy of a
        database.
        """
        terminate = flows.machines.terminate.terminate_node
        return self._do("cluster.nodes.terminate", terminate, index, force=force, delete_data=delete_data)

    # Membership: nodes join, leave and are replaced while the services run

    def add_nodes(self, count: int = 1, *, hosts: Sequence[str] = (), force: bool = False) -> "Status":
        """Add that many nodes, in an ad-hoc cluster the hosts `[user@]host[:port]`.

        `force`: allow more machines than this host has resources for.
        """
        with self._launch("cluster.nodes.add", force=force) as session:
            wanted = flows.membership.add.nodes(session, count, hosts, force=force)
            return _status_after(flows.up.prepare(session, wanted))

    def remove_node(self, index: int) -> "Status":
        """Remove a node for good, after its services have moved; its name is never used again.

        Raises UsageError if the cluster or its services need it.
        """
        with self._change("cluster.nodes.remove") as session:
            flows.membership.remove.remove(session, index)
            flows.loop.take(session, flows.postgresql.phase.PHASE)
            return flows.status.status(session)

    def replace_node(
        self, index: int, *, host: str = "", instance_type: str = "", disk: str = ""
    ) -> "Status":
        """Replace a node's machine, dead or alive, after its services have moved.

        `host`: the new host of an ad-hoc cluster; `instance_type` and `disk`, in GiB: of the new machine on
        EC2, and of later ones.
        """
        with self._launch("cluster.nodes.replace") as session:
            flows.membership.replace.clear(session, index, host=host, instance_type=instance_type, disk=disk)
            return _status_after(flows.up.prepare(session))

    def change_release(self, release: str, *, release_hosts: bool = False) -> "Status":
        """Replace all machines by machines of a newer Debian release, `trixie`.

        The services stop meanwhile, and are restored with the rest of Pacemaker's configuration.  Raises
        UsageError for a cluster of existing hosts; with `release_hosts`, their data are saved and they leave
        the cluster, until you have upgraded them and call up().
        """
        if release_hosts:
            with self._change("cluster.roll", ending=True) as session:
                flows.membership.release.clear(session, release, release_hosts=True)
                return flows.status.status(session)
        with self._launch("cluster.roll") as session:
            flows.membership.release.clear(session, release)
            return _status_after(flows.up.prepare(session))

    def roll(
        self,
        kind: Kind,
        command: str = "",
        *,
        on: int | None = None,
        hear: Callable[[str, str], None] | None = None,
    ) -> list[str]:
        """Restart, reboot or upgrade the nodes one by one, or run a shell command line on each.

        `kind`: restart (of Corosync and Pacemaker), reboot, upgrade or run.  The services of each node move
        first.  Returns the names of the nodes, in their order.  `hear` receives a node's name and lines of
        output.
        """
        return self._do("cluster.roll", flows.membership.roll.roll, Work(kind, command), on=on, hear=hear)

    def standby(self, index: int, *, on: bool = True) -> "list[ServiceView]":
        """Put a node into standby: it runs no services, but remains a member; with on=False, end the standby.

        Returns the services that it ran, in their state after the move.
        """
        return self._do("cluster.nodes.standby", flows.storage.switch_standby, index, on=on)

    def maintenance(self, *, on: bool, node: int | None = None, service: str = "") -> str:
        """Switch Pacemaker's maintenance mode on or off: services keep running, but unmonitored.

        `node`, `service`: only for the services on that node, or for that service.  Returns a phrase for the
        target.
        """
        switch = flows.maintenance.switch
        return self._do("cluster.maintenance", switch, on=on, index=node, service=service)

    # Corosync: its key, its configuration, and the membership as each node sees it

    def make_key(self) -> str:
        """Generate the cluster's authentication key, if it has none.  Returns a message."""
        return self._do("corosync.keygen", flows.corosync.key.make)

    def rotate_key(self, *, keep_authorities: bool = False) -> "Distribution | None":
        """Replace the members' key, the token of new nodes and the certificate authorities at run time.

        New authorities restart Redis and the services with volumes.  Returns None if no machine exists.
        """
        return self._do("corosync.rotate-key", flows.rotation.rotate, keep_authorities=keep_authorities)

    def corosync_conf(self) -> str:
        """The corosync.conf for the present nodes; changes nothing."""
        return flows.corosync.distribute.render_conf(self._look())

    def update_addresses(self) -> str:
        """Save the corosync.conf for the present nodes, and return it.  Install it by distribute()."""
        return self._do("cluster.members.address-list", flows.corosync.distribute.save)

    def distribute(self) -> "Distribution":
        """Install corosync.conf on every node as one transaction, like corosync.distribute."""
        return self._do("corosync.distribute", flows.corosync.distribute.distribute)

    def corosync_status(self) -> "list[MemberView]":
        """Each node's view: the version of its corosync.conf, its quorum, the members that it sees.

        Raises NodeFailures if a node should run and does not, with the views of the others as `results`.
        """
        return flows.corosync.distribute.status(self._look())

    def quorum_device(self, host: str) -> "DeviceView | None":
        """Set up a quorum device: `own`, beside the Puppet master, or on `[user@]host[:port]`.

        `off` removes it.  With its vote, half of the nodes can keep the quorum.  Returns the device as the
        nodes see it.  Raises UsageError for an odd number of nodes.
        """
        return self._do("quorum.device", flows.switches.quorum_device, host)

    # Fencing: a lost node is powered off before its services start elsewhere

    def fencing(self) -> "FencingStatus":
        """The fence devices, as every node finds them, and whether each node can be fenced."""
        return flows.fencing.views.overview(self._look())

    def fencing_history(self) -> "tuple[FenceEvent, ...]":
        """The fencing history of the members, latest first."""
        return flows.fencing.views.history(self._look())

    def test_fencing(self, index: int, *, force: bool = False) -> "Drill":
        """Fence a node for real and wait until it is back.

        Raises UsageError if quorum or, unless `force`, a service would be lost.
        """
        return self._do("fencing.test", flows.fence_drill.drill, index, force=force)

    def confirm_fencing(self, index: int) -> str:
        """Confirm that a node is off if no device can prove it.  Returns its name.

        Raises UsageError for a node that is online, and if the cluster is not waiting for the node.
        """
        return self._do("fencing.confirm", flows.fencing.stopped.confirm, index)

    def fencing_on(self) -> None:
        """Enable fencing.  Raises ClusterError with the reasons if the devices do not respond."""
        self._do("fencing.on", flows.switches.fencing, on=True)

    def fencing_off(self) -> None:
        """Disable fencing until fencing_on() is called."""
        self._do("fencing.off", flows.switches.fencing, on=False)

    # Puppet: the files of the master, the runs of the agents

    def configure_master(self) -> "MasterResult":
        """Install everything that the cluster needs on its Puppet master, and wait until it responds."""
        with self._change("puppet.master.config") as session:
            flows.puppet.master.begin(session)
            return flows.puppet.master.configure(session)

    def run_agents(self) -> "dict[str, AgentRun]":
        """Run the Puppet agent of every running node in the foreground; by node name."""
        return self._do("puppet.agents.restart", flows.puppet.agents.run_all)

    def update_puppet(self, show: "Callable[[MasterResult], None]") -> "dict[str, AgentRun]":
        """Configure the master, then run every agent.  `show` receives the master's changes before that."""
        with self._change("puppet.update") as session:
            flows.puppet.master.begin(session, then=flows.puppet.agents.steps(session))
            show(flows.puppet.master.configure(session))
            return flows.puppet.agents.run_all(session)

    # Services: command lines that the cluster keeps running

    def services(self) -> "list[ServiceView]":
        """Every service and the node that runs it."""
        return flows.services.views.overview(self._look())

    def service(self, service_id: str, *, wait: float = 0) -> "ServiceView":
        """One service.

        `wait`: the time in seconds that it has to start.  Raises NotFound for an unknown id.
        """
        return flows.services.views.find(self._look(), service_id, wait=wait)

    @takes(Service)
    def add_service(self, service: Service) -> "ServiceView":
        """Run a command line on the cluster and keep it running.  The parameters are those of Service.

        Raises UsageError with every problem before anything is changed, ClusterError if it does not run.
        """
        return self.keep_alive(service)

    def keep_alive(self, service: Service) -> "ServiceView":
        """Like add_service(), with a Service."""
        return self._do("service.add", flows.services.add.add, service)

    def check_service(self, service: Service) -> None:
        """Raise UsageError with every problem of that service; changes nothing."""
        flows.services.checks.check(self._look(), service)

    def agents(self, name: str = "") -> "dict[str, Metadata]":
        """The resource agents that the nodes have, by name; `name`: only those that contain it."""
        return flows.services.agents.available(self._look(), name)

    def apply_services(
        self, services: Sequence[Service], *, keep: bool = False, dry_run: bool = False
    ) -> "Plan":
        """Run exactly these services on the cluster, by one change; with `keep`, keep the others, too.

        Returns the differences; with `dry_run` nothing is changed.
        """
        apply = flows.services.apply.apply
        return self._do("service.apply", apply, services, keep_others=keep, compare=dry_run)

    def apply_file(
        self,
        path: str,
        *,
        keep: bool = False,
        show: "Callable[[Plan], None]" = lambda plan: None,
        added: "Callable[[DatabaseView, Mapping[str, str]], None]" = lambda found, passwords: None,
    ) -> "Plan":
        """Like apply_services(), with the services of a file, and its databases.

        `show` receives the differences before the change, `added` each new database with its passwords.
        """
        apply = flows.clusterfile.services_file.apply_file
        return self._do("service.apply", apply, path, keep_others=keep, show=show, added=added)

    def export_services(self) -> str:
        """The services and databases of the cluster, as a file for apply_file()."""
        return flows.clusterfile.services_file.export(self._look())

    def service_url(self, service_id: str) -> str:
        """The URL of a running service, at the address that follows it or at that of its node."""
        return flows.services.open.url(self._look(), service_id)

    def open_service(self, service_id: str) -> "AbstractContextManager[tuple[str, bool]]":
        """The URL of a running service from this computer, and whether it is that of a tunnel.

        The tunnel ends with the context.
        """
        return flows.services.open.connect(self._look(), service_id)

    def forward_port(self, service_id: str, port: int) -> "AbstractContextManager[int]":
        """A port of this computer that leads to that port of a service, a database or a Redis.

        The tunnel ends with the context.
        """
        return flows.services.open.forward(self._look(), service_id, port)

    def run_as_service(
        self, service_id: str, command: str = "", *, on: int | None = None, enter: bool = False
    ) -> int:
        """Run a shell command on one node as that service would run, with the streams of this process.

        Without one it opens a shell, or runs a job now.  `on`: the index of the node.  Returns the exit code.
        `enter`: use the service's running container instead of a new one.
        """
        return flows.services.run.run(self._look(), service_id, command, on, enters=enter)

    def move_service(self, service_id: str, *, to: int) -> "ServiceView":
        """Move a service to the node of that index."""
        return self._do("service.move", flows.services.move.move, service_id, to)

    def stop_service(self, service_id: str) -> "ServiceView":
        """Stop a service until it is started again, or a file is applied.  It raises no alert."""
        return self._do("service.stop", flows.services.stop.stop, service_id)

    def start_service(self, service_id: str) -> "ServiceView":
        """Start a service that does not run."""
        return self._do("service.start", flows.services.stop.start, service_id)

    def restart_service(self, service_id: str) -> "ServiceView":
        """Stop a service and start it again."""
        return self._do("service.restart", flows.services.move.restart, service_id, runs_again=True)

    def cleanup_service(self, service_id: str) -> "ServiceView":
        """Clear a service's failures, so that Pacemaker starts it again."""
        return self._do("service.cleanup", flows.services.move.cleanup, service_id)

    def remove_service(self, service_id: str) -> None:
        """Stop a service and remove it.  Raises UsageError while other services refer to it."""
        self._do("service.remove", flows.services.remove.remove, service_id)

    def remove_services(self) -> list[str]:
        """Stop all services and remove them.  Returns their ids."""
        return self._do("service.remove-all", flows.services.remove.remove_all)

    def service_log(
        self, service_id: str, *, lines: int = 50, access: bool = False, since: float = 0, app: str = ""
    ) -> "list[LogLine]":
        """The last lines of a service's log, from every node that ever ran it, by time.

        An empty id stands for all services, databases and Redis servers, or for those of an `app`.
        `since`: the earliest time, in seconds since 1970.
        `access`: the requests that the proxies have received for it instead.
        Raises NodeFailures if a node should run and does not, with the lines of the others as `results`.
        """
        session = self._look()
        sources = flows.services.views.log_sources(session, service_id, access=access, app=app)
        return flows.services.logs.complete(session, sources, lines, int(since))

    def follow_log(
        self, service_id: str, *, lines: int = 50, access: bool = False, since: float = 0, app: str = ""
    ) -> "Iterator[Sequence[LogLine]]":
        """The lines of service_log(), then the new lines at each item; never ends."""
        session = self._look()
        sources = flows.services.views.log_sources(session, service_id, access=access, app=app)
        return flows.services.logs.follow(session, sources, lines, int(since))

    # Releases and secrets: the programs of services, and their passwords

    def deploy_service(self, service_id: str, source: str, **settings: Any) -> "Deployed":
        """Stage a folder, an archive or a URL as a new release, migrate, and switch the service to it.

        `settings` are fields of Service that change with it; variables and secrets are added.  Raises
        UsageError before anything has switched, ClusterError after a return to the last good release.
        """
        return self._do("service.deploy", flows.services.deploy.deploy, service_id, source, settings)

    def releases(self, service_id: str) -> "list[ReleaseView]":
        """The releases of a service, oldest first."""
        return flows.services.deploy.releases(self._look(), service_id)

    def rollback_service(self, service_id: str, *, to: int | None = None) -> "Deployed":
        """Return a service to its previous good release and its settings, or to the release of a number."""
        return self._do("service.rollback", flows.services.deploy.rollback, service_id, to)

    def rollback_application(self, app: str) -> "list[Deployed]":
        """Like rollback_service(), for each service that an application's last deployment has changed."""
        return self._do("service.rollback", flows.services.deploy.rollback_application, app)

    def migrate_service(self, service_id: str) -> None:
        """Run the migration of a service's current release again."""
        self._do("service.migrate", flows.services.deploy.migrate, service_id)

    def secrets(self) -> "list[SecretView]":
        """The names of the secrets, each with the services that use it."""
        return flows.services.secrets.overview(self._look())

    def set_secret(self, name: str, value: str = "", *, file: str = "") -> list[str] | None:
        """Save a secret: `value`, else the text of `file`, else the environment variable of that name.

        Returns the ids of the services that were restarted; None if the value is unchanged.
        """
        return self._do("secrets.set", flows.services.secrets.set_secret, name, value, file)

    def remove_secret(self, name: str) -> None:
        """Delete a secret.  Raises UsageError while a service uses it."""
        self._do("secrets.remove", flows.services.secrets.remove, name)

    # The timeline and alerts: the nodes record what happens, and report incidents

    def timeline(self, since: float | None = None) -> "list[TimelineEvent]":
        """The events of the last `since` seconds, or all that the nodes keep, oldest first.

        One node that responds is enough; raises ClusterError without any.
        """
        return flows.alerts.timeline.read(self._look(), since)

    def follow_timeline(self, since: float | None = None) -> "Iterator[TimelineEvent]":
        """Like timeline(), and then each new event; never ends."""
        return flows.alerts.timeline.follow(self._look(), since)

    def check(self, *, wait: float | None = None) -> "Checked":
        """The status, with every problem that would raise an alert; `wait` as for status()."""
        session = self._look()
        found = flows.status.status(session) if wait is None else flows.status.wait_ready(session, wait)
        return flows.checkup.check(session, found)

    def alerts(self) -> "list[ReceiverView]":
        """The receivers of alerts and the heartbeat, with the messages that wait for them."""
        return flows.alerts.views.overview(self._look())

    def add_alert(self, alert: "Alert", *, overwrite: bool = False) -> bool:
        """Send alerts to a receiver.  Its `webhook` or `smtp` may be a URL, which is then saved as a secret.

        `overwrite`: it may replace another receiver with its id.  Returns whether anything changed.
        """
        return self._do("alerts.add", flows.receivers.add, alert, overwrite=overwrite)

    def set_heartbeat(self, url: str) -> bool:
        """Request a URL, or that in a secret, each minute with quorum.  Returns whether anything changed."""
        return self._do("alerts.add", flows.receivers.set_heartbeat, url)

    def test_alerts(self, receiver_id: str = "") -> "list[Trial]":
        """Let a node send a test message to every receiver, or to one, and the others connect to it."""
        return flows.alerts.views.try_out(self._look(), receiver_id)

    def remove_alert(self, receiver_id: str) -> None:
        """Remove a receiver, or `heartbeat`.  Raises NotFound."""
        self._do("alerts.remove", flows.receivers.remove, receiver_id)

    # Software: what Puppet installs on every node, or on those of a type

    def needs(self, kind: "NeedKind") -> "list[Need]":
        """The packages, users or classes of the nodes; `kind`: package, user or class."""
        return flows.software.needs.overview(self._look(), kind)

    def add_needs(self, kind: "NeedKind", names: Sequence[str], *, type: str = "") -> "list[Need]":
        """Give the nodes Debian packages, system users or Puppet classes.  Returns the new ones."""
        return self._do(f"{_GROUPS.get(kind)}.add", flows.software.needs.add, kind, names, type)

    def remove_needs(
        self, kind: "NeedKind", names: Sequence[str], *, type: str | None = None
    ) -> "list[Need]":
        """The reverse of add_needs(); without `type`, for all types.  Only packages leave the nodes."""
        return self._do(f"{_GROUPS.get(kind)}.remove", flows.software.needs.remove, kind, names, type)

    def keep_file(self, source: str, path: str, *, sudo: bool = False, type: str = "") -> "dict[str, Moved]":
        """Like put(), and Puppet keeps the copy on every node, also on later ones."""
        return self._do(
            "cluster.nodes.put", flows.software.files.keep, source, path, sudo=sudo, node_type=type
        )

    def forget_file(self, path: str) -> None:
        """No longer keep the file or folder at that path of the nodes; their copies stay."""
        self._do("files.remove", flows.software.files.remove, path)

    def set_puppet_code(self, folder: str) -> bool:
        """Let Puppet use `modules/` and `data/` of a folder, or `off`.  Returns whether they changed."""
        return self._do("puppet.code", flows.software.code.set_code, folder)

    # PostgreSQL: a server with a copy on every node

    def add_database(
        self, database: Database, *, unset: Sequence[str] = (), delete_data: bool = False
    ) -> "tuple[DatabaseView, dict[str, str]]":
        """Run PostgreSQL with a replica on every node, and an address that follows the primary.

        Returns it, and the passwords that were made, by role.  An existing one gets the given options, and
        loses those in `unset`: names of settings and files, client networks, or `port`.
        `delete_data`: create it again, empty, if its data are lost.
        """
        add = flows.postgresql.commands.add
        return self._do_with_passwords("postgresql.add", add, database, unset=unset, delete_data=delete_data)

    def database(self, database_id: str) -> "DatabaseView":
        """The primary of a database, the state of each copy, and what a loss would cost now."""
        return flows.postgresql.views.status(self._look(), database_id)

    def switch_database(self, database_id: str, index: int | None = None) -> "DatabaseView":
        """Make the node of that index the primary of a database, or the standby that is most current."""
        return self._do("postgresql.switch", flows.postgresql.switch.switch, database_id, index)

    def convert_database(self, database_id: str) -> "DatabaseView":
        """Let Patroni run a database of an earlier version, with its data, address, passwords and backups."""
        return self._do("postgresql.convert", flows.postgresql.conversion.convert_database, database_id)

    def promote_copy(self, database_id: str, index: int) -> "DatabaseView":
        """Make the copy of that node the primary, although others, which may have more writes, are lost."""
        return self._do("postgresql.promote", flows.postgresql.switch.force, database_id, index)

    def back_up_database(
        self, database_id: str, to: str = "", *, full: bool = False, unencrypted: bool = False
    ) -> "Repository":
        """Back up a database now, and from now on continuously.  Returns what there is.

        `to`: the place from now on: a folder that all nodes have, or s3://BUCKET/FOLDER.
        `full`: copy every file, not only the changes since the last backup.
        `unencrypted`: allow a new bucket although the cluster has no backup key.
        """
        back_up = flows.postgresql.commands.backup
        return self._do("postgresql.backup", back_up, database_id, to, full=full, unencrypted=unencrypted)

    def check_database_backup(self, database_id: str, moment: "datetime | None" = None) -> "BackupCheck":
        """Restore a moment, or the last one, into a scratch folder and verify it.  Raises ClusterError."""
        return self._do("postgresql.check-backup", flows.postgresql.backups.check, database_id, moment)

    def restart_database(self, database_id: str) -> "DatabaseView":
        """Restart the servers of a database one at a time, to apply the settings that need it."""
        return self._do("postgresql.restart", flows.postgresql.restart.restart, database_id)

    def rotate_replication_password(self, database_id: str) -> None:
        """Replace the password with which the standbys of a database log in to its primary."""
        self._do("postgresql.rotate-password", flows.postgresql.password.rotate, database_id)

    def restore_database(
        self, database: str | Database, moment: "datetime | None" = None, *, delete_data: bool = False
    ) -> "tuple[DatabaseView, dict[str, str]]":
        """Return a database to its state at a moment, or to the last one in its backups.

        A `Database` that the cluster does not have is created from the backups in its `backup`.
        `delete_data`: even if it does not run, so that its latest writes cannot be stored.
        """
        wanted = Database(id=database, address="auto") if isinstance(database, str) else database
        restore = flows.postgresql.restore.restore
        return self._do_with_passwords("postgresql.restore", restore, wanted, moment, delete_data=delete_data)

    def remove_database(self, database_id: str, *, delete_data: bool = False) -> None:
        """Stop a database, and delete its copies.  Raises UsageError without `delete_data`."""
        remove = flows.postgresql.commands.remove
        self._do("postgresql.remove", remove, database_id, delete_data=delete_data)

    # Volumes, which a cluster file declares

    def back_up_volume(self, volume: str) -> "list[VolumeBackup]":
        """Make and check a backup of a volume.  Returns all of its backups, oldest first."""
        return self._do("volume.backup", flows.volumes.backups.back_up_now, volume)

    def volume_backups(self, volume: str) -> "list[VolumeBackup]":
        """The backups of a volume, oldest first.  Raises UsageError if it has no place for them."""
        return flows.volumes.backups.listed_backups(self._look(), volume)

    def restore_volume(
        self,
        volume: str,
        moment: "datetime | None" = None,
        *,
        path: str = "",
        source: str = "",
        delete_data: bool = False,
    ) -> "VolumeBackup":
        """Replace the files of a volume, or those at one `path`, by its last backup up to a moment.

        `source`: the place of another cluster's backups.  `delete_data`: even if the volume has no backups
        of its own, which would keep what is replaced.  Returns the backup.
        """
        with self._change("volume.restore") as session:
            restore = flows.volumes.restore.restore
            return restore(session, volume, moment, path=path, source=source, delete_data=delete_data)

    # Metrics and the dashboard

    def metrics_on(self) -> None:
        """Run Prometheus exporters on every node.  Raises UsageError if other programs have their ports."""
        self._do("metrics.on", flows.switches.metrics, on=True)

    def metrics_off(self) -> None:
        """Stop the exporters; their packages stay."""
        self._do("metrics.off", flows.switches.metrics, on=False)

    def metrics_targets(self) -> "list[Target]":
        """Each exporter of each node, with its labels.  Raises UsageError while metrics are off."""
        return flows.metrics.scrape.targets(self._look())

    def metrics_config(self) -> str:
        """The same as the section `scrape_configs` of prometheus.yml."""
        return flows.metrics.scrape.configuration(self._look())

    def dashboard(self, *, port: int = 0) -> "AbstractContextManager[Site]":
        """Serve a live, read-only page of the cluster on 127.0.0.1, until the context ends.

        `port`: 0 for any free one.  Raises UsageError if it cannot be used.
        """
        return flows.dashboard.serve.serve(self._look(), port)

    # Sirikata: its archive on every node, its services by presets

    def sync_sirikata(self, archive: str, *, sha256: str = "") -> "RolledOut":
        """Install an archive, a local file or a URL, on every node, and restart its services.

        `sha256` is the expected checksum; empty: the one in the file ARCHIVE.sha256.
        """
        return self._do("sirikata.sync", flows.sirikata.packages.sync, archive, sha256)

    def rollback_sirikata(self) -> "RolledOut":
        """Restore the previous version of Sirikata on every node."""
        return self._do("sirikata.rollback", flows.sirikata.packages.rollback)

    def plan_preset(
        self, preset: str, options: Mapping[str, str], *, number: int = 0, on: str = ""
    ) -> "Sequence[Planned]":
        """The services that start_preset() would run; changes nothing.

        Raises UsageError with every problem.
        """
        return flows.sirikata.presets.planned(self._look(), preset, options, number=number, on=on)

    def start_preset(
        self, preset: str, options: Mapping[str, str], *, number: int = 0, on: str = ""
    ) -> "list[ServiceView]":
        """Run the services of a preset, with its options.

        `number`: the number of the service, from 1; 0: the next free one.  `on`: as for a service.
        """
        with self._change(f"sirikata.{preset}") as session:
            wanted = flows.sirikata.presets.planned(session, preset, options, number=number, on=on)
            return flows.sirikata.presets.start(session, wanted)

    def set_type(self, index: int, kind: str) -> "Typed":
        """Set a node's type, or `default` for none.  `redis` and `cdn` also run their service there."""
        return self._do("cluster.nodes.set-type", flows.node_types.set_type, index, kind)

    # Several operators

    def adopt(
        self, *, region: str = "", cluster_id: str = "", pem: str = "", hosts: Sequence[Host | str] = ()
    ) -> list[str]:
        """Fill this home from the machines of the cluster.  Returns the recovered parts.

        They are found on this host, by their tags on EC2, or as `hosts`: one or more of your own.  `pem` is a
        private key file that they accept.
        """
        with flows.session.locked(self.name, "cluster.adopt") as store:
            described = flows.adopt.description(store, region=region, pem=pem, hosts=hosts)
            recovered = flows.adopt.adopt(store, described, self.report, self.options, cluster_id)
        changes.begin()
        return recovered

    def operators(self) -> "list[Operator]":
        """The names and public keys of those who may log in to the machines."""
        return flows.team.operators.overview(self._look())

    def add_operator(self, operator: str, key: str) -> None:
        """Let all machines accept a public key: the line of a .pub file, or the path of that file."""
        self._do("operators.add", flows.operators.add, operator, key)

    def remove_operator(self, operator: str) -> None:
        """Revoke the key of an operator on all machines."""
        self._do("operators.remove", flows.operators.remove, operator)

    # Existing hosts

    def define_adhoc(
        self, wanted: ClusterSpec, hosts: Sequence[str], *, file: str = "", usual: Mapping[str, str]
    ) -> ClusterSpec:
        """Save a cluster of the hosts given as `[user@]host[:port]`, and of those of a definition file.

        `usual` are fields of Host, for the hosts that do not set them.  Connects to no host.
        """
        return self.define(flows.adhoc.define(wanted, hosts, file, usual))

    def fence_hosts(self, file: str) -> list[str]:
        """From the next up() on, fence the hosts by the devices in a definition file.

        Hosts that are missing in the file keep their devices.  Returns the nodes that then have a device.
        """
        return self._do("adhoc.fence", flows.adhoc.set_fence_devices, file)

    def replace_host(self, index: int, host: str) -> Host:
        """From the next up() on, use `[user@]host[:port]` as the host of that node."""
        return self._do("adhoc.replace", flows.adhoc.substitute, index, host)

    def forget_host(self, index: int) -> str:
        """Skip the unreachable host of that index in terminate().  Returns the host."""
        return self._do("adhoc.forget", flows.adhoc.forget, index)

    # EC2

    def check_launch(self) -> "list[PlannedLaunch]":
        """The machines that a boot would launch; none if all exist.  Raises Preflight with every obstacle."""
        return flows.ec2.check(self._look())

    def zone_loss(self) -> str:
        """The effect of losing a zone on the cluster, with all its nodes, as a sentence."""
        return flows.ec2.zone_loss(self._look())

    def boot_master(self) -> "tuple[Inventory, MasterResult]":
        """Boot only the cluster's own Puppet master, and start the Puppet server on it."""
        with self._launch("ec2.puppet-master-boot") as session:
            machine, result = flows.ec2.boot_master(session)
            return flows.inventory.Inventory(session.spec, [machine]), result

    def import_instances(self, ids: Sequence[str], *, user: str = "", pem: str = "") -> list[Node]:
        """Import existing EC2 instances as the next nodes, in their order.

        `user` is the account to log in to now, by default the cluster's; `pem` a private key file that the
        instances accept.
        """
        return self._do("cluster.nodes.import", flows.machines.imports.import_nodes, ids, user=user, pem=pem)

    def release_node(self, index: int, *, user: str = "", pem: str = "") -> Node:
        """Release an imported instance and restore its earlier state.

        It keeps running, outside of the cluster.  `user` and `pem` as for the import, if the cluster's own
        account is already gone.
        """
        return self._do("cluster.nodes.release", flows.machines.imports.release, index, user=user, pem=pem)


def _status_after(loop: "Loop") -> "Status":
    flows.up.bring_up(loop)
    return flows.status.status(loop.session)


def overview(report: Report | None = None, config: "Config | None" = None) -> list[dict[str, Any]]:
    """Every cluster with its provider, size, running nodes and problem; including unknown clusters on EC2."""
    return flows.overview.overview(report or Silent(), ssh_options(config))


def clusters() -> list[Cluster]:
    """Every cluster with a specification here, by name."""
    return [Cluster(name) for name in flows.session.names()]
