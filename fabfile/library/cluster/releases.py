"""Deploy and roll back releases, and set the secrets of services."""

from functools import partial
from typing import Any

from ... import flows
from ...core.team import scopes
from .access import Access
lazy from ...flows.services.deploy import Deployed, ReleaseView
lazy from ...flows.services.secrets import SecretView


class ReleaseMethods(Access):
    def deploy_service(self, service_id: str, source: str, **settings: Any) -> Deployed:
        """Stage a folder, an archive or a URL as a new release, migrate, and switch the service to it.

        `settings` are fields of Service that change with it; variables and secrets are added.  Raises
        UsageError before anything has switched, ClusterError after a return to the last good release.
        """
        return self._do_for("service.deploy", flows.services.deploy.deploy, service_id, source, settings)

    def releases(self, service_id: str) -> list[ReleaseView]:
        """The releases of a service, oldest first."""
        return flows.services.deploy.releases(self._look(), service_id)

    def rollback_service(self, service_id: str, *, to: int | None = None) -> Deployed:
        """Return a service to its previous good release and its settings, or to the release of a number."""
        scope_of = partial(scopes.of_service, service_id=service_id, takes_over=True)
        roll_back = flows.services.deploy.rollback
        return self._do_in(scope_of, "service.rollback", lambda session: roll_back(session, service_id, to))

    def rollback_application(self, app: str) -> list[Deployed]:
        """Like rollback_service(), for each service that an application's last deployment has changed."""
        scope_of = partial(scopes.of_rollback, application=app)
        roll_back = flows.services.deploy.rollback_application
        return self._do_in(scope_of, "service.rollback", lambda session: roll_back(session, app))

    def migrate_service(self, service_id: str) -> None:
        """Run the migration of a service's current release again."""
        self._do_for("service.migrate", flows.services.deploy.migrate, service_id)

    def secrets(self) -> list[SecretView]:
        """The names of the secrets, each with the services that use it."""
        return flows.services.secrets.overview(self._look())

    def set_secret(self, name: str, value: str = "", *, file: str = "") -> list[str] | None:
        """Save a secret: `value`, else the text of `file`, else the environment variable of that name.

        Returns the ids of the services that were restarted; None if the value is unchanged.
        """
        scope_of = partial(scopes.of_secret, name=name)
        save = flows.services.secrets.set_secret
        return self._do_in(scope_of, "secrets.set", lambda session: save(session, name, value, file))

    def remove_secret(self, name: str) -> None:
        """Delete a secret.  Raises UsageError while a service uses it."""
        self._do("secrets.remove", flows.services.secrets.remove, name)
