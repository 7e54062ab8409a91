"""Redis: a server and a Sentinel on each of three nodes, and the route to the primary that they elect."""
