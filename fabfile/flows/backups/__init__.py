"""The backups of a whole cluster, and the restore of a new cluster from them."""

lazy from . import secrets as secrets
