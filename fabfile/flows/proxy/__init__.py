"""The proxy on every node: its certificates, their ACME client, and the delivery of its files."""
