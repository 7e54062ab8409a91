"""Redis: a primary with replicas, which Sentinel elects."""
