"""Read the timeline, and manage the receivers of alerts."""

from collections.abc import Iterator

from ... import flows
from .access import Access
lazy from ...core.alerts.timeline import TimelineEvent
lazy from ...core.spec.alerts import Alert
lazy from ...flows.alerts.views import ReceiverView, Trial
lazy from ...flows.checkup import Checked


class AlertMethods(Access):
    def timeline(self, since: float | None = None) -> list[TimelineEvent]:
        """The events of the last `since` seconds, or all that the nodes keep, oldest first.

        One node that responds is enough; raises ClusterError without any.
        """
        return flows.alerts.timeline.read(self._look(), since)

    def follow_timeline(self, since: float | None = None) -> Iterator[TimelineEvent]:
        """Like timeline(), and then each new event; never ends."""
        return flows.alerts.timeline.follow(self._look(), since)

    def check(self, *, wait: float | None = None) -> Checked:
        """The status, with every problem that would raise an alert; `wait` as for status()."""
        session = self._look()
        found = flows.status.status(session) if wait is None else flows.status.wait_ready(session, wait)
        return flows.checkup.check(session, found)

    def alerts(self) -> list[ReceiverView]:
        """The receivers of alerts and the heartbeat, with the messages that wait for them."""
        return flows.alerts.views.overview(self._look())

    def add_alert(self, alert: Alert, *, overwrite: bool = False) -> bool:
        """Send alerts to a receiver.  Its `webhook` or `smtp` may be a URL, which is then saved as a secret.

        `overwrite`: it may replace another receiver with its id.  Returns whether anything changed.
        """
        return self._do("alerts.add", flows.receivers.add, alert, overwrite=overwrite)

    def set_heartbeat(self, url: str) -> bool:
        """Request a URL, or that in a secret, each minute with quorum.  Returns whether anything changed."""
        return self._do("alerts.add", flows.receivers.set_heartbeat, url)

    def test_alerts(self, receiver_id: str = "") -> list[Trial]:
        """Let a node send a test message to every receiver, or to one, and the others connect to it."""
        return flows.alerts.views.try_out(self._look(), receiver_id)

    def remove_alert(self, receiver_id: str) -> None:
        """Remove a receiver, or `heartbeat`.  Raises NotFound."""
        self._do("alerts.remove", flows.receivers.remove, receiver_id)
