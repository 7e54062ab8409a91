"""The administration of databases: backups, restores, trials of settings, and memory settings."""
