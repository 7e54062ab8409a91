"""What the operators of a cluster share: its record, its lock and their keys."""
