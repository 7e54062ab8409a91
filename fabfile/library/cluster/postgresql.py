"""Run, back up and restore PostgreSQL, with a replica on every node."""

from collections.abc import Callable, Sequence
from functools import partial
lazy from datetime import datetime

from ... import flows
from ...core.spec.database import Database
from ...core.team.lock import DATABASE_COPY
from .access import Access
lazy from ...core.postgresql.copying import DatabaseCopy
lazy from ...core.postgresql.repository import BackupCheck, Repository
lazy from ...core.postgresql.status import DatabaseView
lazy from ...core.preview import Step


class PostgresqlMethods(Access):
    def add_database(
        self, database: Database, *, unset: Sequence[str] = (), delete_data: bool = False
    ) -> tuple[DatabaseView, dict[str, str]]:
        """Run PostgreSQL with a replica on every node, and an address that follows the primary.

        Returns it, and the passwords that were made, by role.  An existing one gets the given options, and
        loses those in `unset`: names of settings and files, client networks, or `port`.
        `delete_data`: create it again, empty, if its data are lost.
        """
        add = flows.postgresql.commands.add
        return self._do_with_passwords("postgresql.add", add, database, unset=unset, delete_data=delete_data)

    def database(self, database_id: str) -> DatabaseView:
        """The primary of a database, the state of each copy, and what a loss would cost now."""
        return flows.postgresql.views.status(self._look(), database_id)

    def switch_database(self, database_id: str, index: int | None = None) -> DatabaseView:
        """Make the node of that index the primary of a database, or the standby that is most current."""
        return self._do("postgresql.switch", flows.postgresql.switch.switch, database_id, index)

    def convert_database(self, database_id: str) -> DatabaseView:
        """Let Patroni run a database of an earlier version, with its data, address, passwords and backups."""
        convert = flows.upgrades.postgresql_agent.steps.convert_database
        return self._do("postgresql.convert", convert, database_id)

    def promote_copy(self, database_id: str, index: int) -> DatabaseView:
        """Make the copy of that node the primary, although others, which may have more writes, are lost."""
        return self._do("postgresql.promote", flows.postgresql.switch.force, database_id, index)

    def back_up_database(
        self, database_id: str, to: str = "", *, full: bool = False, unencrypted: bool = False
    ) -> Repository:
        """Back up a database now, and from now on continuously.  Returns what there is.

        `to`: the place from now on: a folder that all nodes have, or s3://BUCKET/FOLDER.
        `full`: copy every file, not only the changes since the last backup.
        `unencrypted`: allow a new bucket although the cluster has no backup key.
        """
        back_up = flows.postgresql.commands.backup
        return self._do("postgresql.backup", back_up, database_id, to, full=full, unencrypted=unencrypted)

    def check_database_backup(self, database_id: str, moment: datetime | None = None) -> BackupCheck:
        """Restore a moment, or the last one, into a scratch folder and verify it.  Raises ClusterError."""
        return self._do("postgresql.check-backup", flows.postgresql.backups.check, database_id, moment)

    def restart_database(self, database_id: str) -> DatabaseView:
        """Restart the servers of a database one at a time, to apply the settings that need it."""
        return self._do("postgresql.restart", flows.postgresql.restart.restart, database_id)

    def rotate_replication_password(self, database_id: str) -> None:
        """Replace the password with which the standbys of a database log in to its primary."""
        self._do("postgresql.rotate-password", flows.postgresql.password.rotate, database_id)

    def restore_database(
        self, database: str | Database, moment: datetime | None = None, *, delete_data: bool = False
    ) -> tuple[DatabaseView, dict[str, str]]:
        """Return a database to its state at a moment, or to the last one in its backups.

        A `Database` that the cluster does not have is created from the backups in its `backup`.
        `delete_data`: even if it does not run, so that its latest writes cannot be stored.
        """
        wanted = Database(id=database, address="auto") if isinstance(database, str) else database
        restore = flows.postgresql.restore.restore
        return self._do_with_passwords("postgresql.restore", restore, wanted, moment, delete_data=delete_data)

    def copy_database(
        self,
        database: str,
        into: str,
        moment: datetime | None = None,
        *,
        delete_data: bool = False,
        confirm: Callable[[Sequence[Step]], bool] | None = None,
    ) -> DatabaseCopy:
        """Load a database from its backups into another one, as it was at a moment or is now.

        Each is ID, or ID/NAME; `into` may also be a name beside the original, which keeps taking writes.
        An existing one is replaced only with `delete_data`, or if `confirm` agrees to the steps.
        """
        copy = partial(
            flows.postgresql.copying.copy,
            database=database,
            into=into,
            moment=moment,
            delete_data=delete_data,
            confirm=confirm,
        )
        return self._do_in(lambda spec: DATABASE_COPY, "postgresql.restore", copy)

    def remove_database(self, database_id: str, *, delete_data: bool = False) -> None:
        """Stop a database, and delete its copies.  Raises UsageError without `delete_data`."""
        remove = flows.postgresql.commands.remove
        self._do("postgresql.remove", remove, database_id, delete_data=delete_data)
