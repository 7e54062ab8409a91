"""Keeps applications from taking the memory and the disk space that the cluster needs."""
