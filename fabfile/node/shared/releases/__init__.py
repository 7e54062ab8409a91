"""The paths of releases on a node, and the documents that describe them."""
