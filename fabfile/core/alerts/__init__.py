"""The timeline of a cluster, and the settings of its alerts."""
