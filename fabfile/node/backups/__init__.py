"""The repositories of backups, and the backups of Redis, data folders, secrets and certificates."""
