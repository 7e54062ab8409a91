"""The timeline and the alerts of a cluster.  monitor.py runs on every node, and joins the four folders."""
