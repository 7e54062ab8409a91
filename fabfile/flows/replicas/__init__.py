"""The servers of databases while nodes come and go: their data, their backups, and the members of etcd."""
