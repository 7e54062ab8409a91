"""Where the proxy has its files.  templates/proxy/ and the units have the same paths."""

from ..shared.contract import ACME_DOCUMENT, PROXY_DOCUMENT, PROXY_FOLDER

UNIT = "sirikata-proxy.service"
WATCH_UNIT = "sirikata-proxy-watch.service"
SYNC_UNIT = "sirikata-proxy-sync.service"
SYNC_TIMER = "sirikata-proxy-sync.timer"
RENEWAL_UNIT = "sirikata-proxy-renewal.service"

# The documents in the depot: bundle.py and acme.py in fabfile/core/proxy/.
BUNDLE = PROXY_DOCUMENT
ACME_CLIENT = ACME_DOCUMENT
ACME_FOLDER = "/etc/sirikata-cluster/acme"

FOLDER = PROXY_FOLDER
# What HAProxy has loaded: see Loaded in loaded.py.
LOADED = f"{FOLDER}/loaded.json"
# The address of each service, for containers.
HOSTS = f"{FOLDER}/hosts"

RUNTIME = "/run/sirikata-proxy"
MASTER_SOCKET = f"{RUNTIME}/master.sock"
COPIES = f"{RUNTIME}/copies.map"
# The ids of the services and servers that accept connections on no node, a line each.
CLOSED = f"{RUNTIME}/closed"
LINKS_SOCKET = f"{RUNTIME}/links.sock"
