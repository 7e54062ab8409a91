"""The nodes' programs for volumes, Redis and backups."""

from ..calls import Program

VOLUMES = Program("volumes.admin")
BACKUPS = Program("backups.admin")
REDIS = Program("redis.admin")
