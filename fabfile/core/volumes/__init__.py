"""Volumes: the files of GlusterFS on a node, its state, and backups."""
