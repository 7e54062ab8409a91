"""The proxy of this node: HAProxy, its files, and the copies of services that it may use."""
