"""The timeline and the alerts of a cluster: monitor.py runs on every node, and rules.py decides."""
