"""What a node does for its databases beside Patroni, which alone elects their primaries."""
