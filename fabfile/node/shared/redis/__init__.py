"""The paths, the settings and the state of a Redis on a node."""
