"""The repositories of backups, and the backups of Redis, secrets and certificates."""
