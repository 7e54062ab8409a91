"""Scheduled jobs: a timer on the node that Pacemaker chooses, and a record that all nodes share."""
