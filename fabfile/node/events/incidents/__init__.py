"""Which events and incidents the status of the cluster shows.  rules.py applies all rules."""
