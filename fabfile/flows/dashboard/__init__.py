"""The dashboard: a live, read-only page of a cluster.  Only its task loads the web framework."""

lazy from . import serve as serve
