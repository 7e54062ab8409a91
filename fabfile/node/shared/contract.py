"""The names and limits on which the tool and the programs on the nodes must agree.

The resource agent imports this file for each operation, so it imports nothing.  A running cluster keeps the
names of the version that has set it up, so a change of one needs a migration.
"""

# The one place of the version.  It is a part of the nodes' package, so each version has a digest of its own.
VERSION = "2.0.0.dev0"

# Beyond these limits, the nodes raise an alert and the status names a problem.
FULL = 0.9  # of the blocks or the inodes of a file system
BACKUP_OVERDUE = 36 * 3600  # seconds: a backup is made each night, and may take hours
SLOWEST_HEALING = 2 << 20  # bytes in a second, for the image of a replicated disk

# A node creates an account whose name starts like this, if a service needs it.
ACCOUNT_PREFIX = "service-"

# Seconds for open requests before a stop.  A single instance answers no new one meanwhile.
DRAIN_COPY = 30
DRAIN_SINGLE = 5

# Ports on each node.
DATABASE_PEERS_PORT = 12444
ETCD_CLIENT_PORT = 12379
ETCD_PEER_PORT = 12380
PROXY_PEERS_PORT = 12443
DEPOT_PORT = 12445  # sirikata-depot.socket has it, too
GLUSTER_PORT = 24007  # that of glusterd: after a lost connection, a client tries no other one
# Each service has an address in it, at which the proxy of a node listens for containers.
SERVICES_NETWORK = "127.128.0.0/9"
# The address of a container ends with the number of its slot.  It reaches its node at the first one.
CONTAINERS_PREFIX = "10.253.0."
CONTAINERS_GATEWAY = f"{CONTAINERS_PREFIX}1"

# The capabilities of a container: Docker's, without raw sockets and new devices.
CAPABILITIES = (
    *("AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "NET_BIND_SERVICE", "SETFCAP"),
    *("SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"),
)
ALL_CAPABILITIES = "ALL"

# Files and folders on a node.
LAUNCH = "/usr/lib/sirikata-cluster/launch"
# Programs install the packages that they need by these commands, after which Puppet need not run.
OWN_INSTALLATION = "/usr/local/lib/sirikata-cluster/own-installation"
INSTALL_OWN_PACKAGES = (OWN_INSTALLATION, "/usr/local/lib/sirikata-cluster/install-packages")
DEPOT_FOLDER = "/etc/sirikata-cluster/depot"
DNS_ACCOUNT = "/etc/sirikata-cluster/dns.json"
DNS_PROBLEM = "/run/sirikata-dns/problem"  # why the records are not kept; only on the node of the keeper
DNS_UNREACHED = "/run/sirikata-dns/unreached"  # the addresses that do not answer although their nodes work
ETCD_FOLDER = "/etc/sirikata-cluster/etcd"
FENCING_KEY = "/etc/sirikata-cluster/fencing.key"
PROXY_FOLDER = "/etc/sirikata-cluster/proxy"
PUPPET_FAILURE = "/run/sirikata-cluster/agent-failure"  # the error of the last periodic run, from run-agent
QUORUM_FOLDER = "/run/sirikata-quorum"
QUORUM_ISOLATED = f"{QUORUM_FOLDER}/isolated"  # the nodes that this one did not reach, while it keeps away
REDIS_FOLDER = "/var/lib/sirikata-redis"
RELEASES_FOLDER = "/opt/sirikata-cluster"
SAVED_HOSTS = "/etc/sirikata-cluster/hosts"  # our block of /etc/hosts, from templates/machines/names.sh
SIRIKATA_FOLDER = "/opt/sirikata"
STATE_FOLDER = "/var/lib/sirikata-cluster"
VOLUMES_FOLDER = "/var/lib/sirikata-volumes"
VOLUME_SETTINGS = "/etc/sirikata-cluster/volumes"

# Documents in the depot.
ACME_DOCUMENT = "acme.json"
PROXY_DOCUMENT = "proxy.json"
RELEASES_DOCUMENT = "releases.json"
SIRIKATA_ENTRY = "Sirikata archive"  # the subject of a node's failure to install it; others are releases

# Addresses of documents.
HEALTH_PATH = "/.well-known/sirikata-cluster/health"
SERVED_ARCHIVES = "puppet:///cluster/sirikata/"  # by checksum, from the Puppet master and the nodes

# Units of systemd.
SERVICE_UNIT_PREFIX = "sirikata-service-"
DNS_ADDRESS_TIMER = "sirikata-dns-address.timer"
BRICK_UNIT = "sirikata-volumes-brick.service"
HEAL_UNIT = "sirikata-volumes-heal.service"
MOUNT_UNIT = "sirikata-volumes.service"
VOLUME_BACKUP_TIMER = "sirikata-volumes-backup.timer"
COMPARE_TIMER = "sirikata-volumes-compare.timer"

# What `env-from` offers of the node that runs a service, each with the placeholder of the same value.
NODE_REFERENCES = {
    "node.name": "NODE",
    "node.fqdn": "FQDN",
    "node.ip": "ADDRESS",
    "node.workdir": "WORKDIR",
    "node.pidfile": "PIDFILE",
}

# Ids in the CIB: of the clone with the copies of a service, and of the resource of an address.
COPIES_SUFFIX = ".copies"
ADDRESS_PREFIX = "address."
# Between the id of a service and the number of a copy that may share its node with others.
INSTANCE_SEPARATOR = ":"

# Sets of attributes in the CIB.  The id of a service cannot have a dot.
JOBS_SET = "sirikata.jobs"
COMPLETED_PREFIX = "sirikata-completed-"  # in that set, with the id of a container that has run once
PLACES_SET = "sirikata.places"
PLACE_PREFIX = "sirikata-place-"  # in that set, with the id of a service: the address that it has published
PUBLIC_PREFIX = "sirikata-public-"  # with the name of a node: its name outside of the cluster
MAP_PREFIX = "sirikata-map-"  # with MAP-NUMBER: a server of Sirikata

# The attribute of a service that is stopped only for a switch, and that the next command starts.
PAUSED = "sirikata-paused"
# That of a resource that a command has stopped for a while: core/services/suspension.py.
SUSPENDED = "sirikata-suspended"
# That of a node whose proxy does not respond, which keeps the address away.  The unit sets it, too.
PROXY_DOWN = "sirikata-proxy-down"

# Attributes of a node, each with the id of a service.
READY_PREFIX = "sirikata-ready-"  # 1 on each node whose copy is ready
UNREADY_PREFIX = "sirikata-unready-"  # why its probe `ready` fails
DOUBT_PREFIX = "sirikata-doubt-"  # why the success of its probe proves nothing
STARTING_PREFIX = "sirikata-starting-"  # its start goes on in the background
STOPPING_PREFIX = "sirikata-stopping-"  # its stop does
START_FAILURE_PREFIX = "sirikata-start-failure-"  # the exit code, the seconds and the reason of such a start
STOPPED_PREFIX = "sirikata-stopped-"  # from a stop until the next start, which is to be on this node

# Tags of instances on EC2.
TAG_ID = "sirikata-cluster:id"
TAG_ROLE = "sirikata-cluster:role"
TAG_INDEXES = "sirikata-cluster:indexes"
TAG_IMPORTED = "sirikata-cluster:imported"
TAG_POWER = "sirikata-cluster:power"  # "off": the user switched the node off, and fencing leaves it off

# The folder of the Puppet agent's settings, depending on whose packages have installed it.
DEBIANS_PUPPET = "/etc/puppet"
VENDORS_PUPPET = "/etc/puppetlabs/puppet"
