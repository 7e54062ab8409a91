"""The limits beyond which the nodes raise an alert and status names a problem.

The nodes' package links to this file, so it imports nothing.
"""

FULL = 0.9  # of the blocks or the inodes of a file system
BACKUP_OVERDUE = 36 * 3600  # seconds: a backup is made each night, and may take hours
# Bytes in a second, for the image of a replicated disk.
SLOWEST_HEALING = 2 << 20
