"""The paths, the settings and the state of the volumes on a node."""
