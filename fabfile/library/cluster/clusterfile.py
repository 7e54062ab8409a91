"""Apply, plan and export cluster files."""

from collections.abc import Callable, Mapping, Sequence
lazy from datetime import datetime

from ... import flows
from ...core.consent import Consent
from ...core.errors import NotFound, UsageError
from ...core.preview import FilePlan
from ...core.report import Silent
from ...core.spec.backup import RestoreRequest
from ...core.team import scopes
from ...core.team.lock import WHOLE
from ..previews import preview
from .lifecycle import LifecycleMethods
lazy from ...core.clusterfile.read import ClusterFile
lazy from ...core.postgresql.status import DatabaseView
lazy from ...core.preview import Step
lazy from ...flows.session import Session
lazy from ...flows.status import Status


class FileMethods(LifecycleMethods):
    def apply(
        self,
        file: ClusterFile,
        *,
        yes: bool = False,
        delete_data: bool = False,
        force: bool = False,
        confirm: Callable[[Sequence[Step]], bool] | None = None,
        added: Callable[[DatabaseView, Mapping[str, str]], None] = lambda found, passwords: None,
    ) -> Status:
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
        file: ClusterFile,
        consent: Consent,
        *,
        restore: bool = False,
        time: datetime | None = None,
        force: bool = False,
        added: Callable[[DatabaseView, Mapping[str, str]], None] = lambda found, passwords: None,
    ) -> Status:
        """Like apply(), with the user's answers as one value.

        `restore`: make a new cluster from the file's backups, as they were at a `time`, or at their end.
        The result of `clusterfile.drill()` implies that.
        """
        request = flows.clusterfile.apply.restore_request(
            consent, restore=restore, time=time, drill=file.is_drill
        )
        self._open_for(file, request, delete_data=consent.delete_data)

        def apply(session: Session) -> Status:
            flows.clusterfile.apply.apply(session, file, consent, added, force=force, restore=request)
            return flows.status.status(session)

        scope = WHOLE if request else scopes.of_file(file.owners)
        return self._do_in(lambda spec: scope, "up", apply, runs_up=True)

    def plan(self, file: ClusterFile) -> FilePlan:
        """The steps of apply(), from the file and the live cluster; changes nothing."""
        plans = [FilePlan(name=self.name)]

        def review(session: Session) -> None:
            plans.append(flows.clusterfile.review.plan(session, file))

        def compare() -> None:
            self._open_for(file)
            self._do_in(lambda spec: scopes.of_file(file.owners), "plan", review)

        steps = preview(compare).steps
        reviewed = plans[-1]
        return FilePlan(
            name=self.name,
            steps=steps,
            unmanaged=reviewed.unmanaged,
            unchecked=reviewed.unchecked,
            survival=reviewed.survival,
        )

    def _open_for(
        self, file: ClusterFile, restore: RestoreRequest | None = None, *, delete_data: bool = False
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
