"""Where the files for DNS are.  fabfile/core/dns/files.py and data/programs/dns/ have the same paths."""

# Why the records are not kept.  It exists only while the keeper runs on this node.
PROBLEM = "/run/sirikata-dns/problem"
# The addresses that do not answer although their nodes work.
UNREACHED = "/run/sirikata-dns/unreached"
# A file for each record of an ACME challenge, whose time is that of the record's last removal.
CHALLENGES = "/etc/sirikata-cluster/acme/removed"
