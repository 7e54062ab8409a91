"""Where the files for DNS are.  fabfile/core/dns/files.py and data/programs/dns/ have the same paths."""

ACCOUNT = "/etc/sirikata-cluster/dns.json"
ADDRESS_TIMER = "sirikata-dns-address.timer"
# Why the records are not kept.  It exists only while the keeper runs on this node.
PROBLEM = "/run/sirikata-dns/problem"
