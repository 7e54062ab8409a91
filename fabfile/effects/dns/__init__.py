"""Zones at DNS providers.  The nodes' package links to these modules, so they import only each other."""
