"""Replicated disks: volumes whose files are in an ext4 image, which one node mounts at a time.

A disk has the name of its volume.  The image that is to replace it has that name with INCOMING: layout.py.
"""
