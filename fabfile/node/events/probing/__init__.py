"""What each node observes on itself, since Pacemaker does not: probes.py."""
