"""The cluster file: a whole cluster in YAML.  docs/cluster-file.md has the format."""
