"""Create a cluster, bring it up, and end it."""

from collections.abc import Collection, Sequence
from typing import Unpack

from ... import flows
from ...core.consent import Consent
from ...core.spec.cluster import DEFAULT_SIZE, ClusterSpec, ProviderName, new_spec, require_valid
from ...core.spec.ec2 import Ec2Options
from ...core.spec.host import Host
from ...core.spec.node import Node
from ...core.spec.request import new_request, request_of, with_hosts
from ...effects import changes
from ..options import Options
from .access import Access, status_after
lazy from ...flows.status import Status


class LifecycleMethods(Access):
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
    ) -> Status:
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
    ) -> Status:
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
            return status_after(flows.up.prepare(session, requested, consent))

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
