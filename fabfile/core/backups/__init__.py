"""Backups of all kinds of state: their places, their repositories, and the files of the nodes."""
