"""The cluster file: a whole cluster in YAML.  docs/reference/file-format.md has the format."""
