"""Migrations of what earlier versions have written: documents, backups and Pacemaker's configuration."""
