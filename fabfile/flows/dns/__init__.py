"""The DNS records of the domains of a cluster."""
