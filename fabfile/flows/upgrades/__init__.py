"""The phases that convert what an earlier version has left in a running cluster."""
