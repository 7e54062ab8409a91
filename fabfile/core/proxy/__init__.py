"""The proxy on every node: its configuration, its address and its certificates."""
