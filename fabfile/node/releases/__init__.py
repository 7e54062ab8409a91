"""Releases of programs and the secrets of services, as the manifest in this node's depot lists them."""
