"""The proxy on every node: its routes, its certificates, their ACME client, and the delivery of its files."""
