"""Fence agents (FenceAgentAPI of fence-agents).  Anything that is uncertain is a failure."""
