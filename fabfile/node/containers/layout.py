"""The paths and the addresses of containers."""

from ..shared.contract import CONTAINERS_GATEWAY, CONTAINERS_PREFIX

# Inside the unit of a container, its runtime folder.  Podman refuses long paths.
RUNTIME = "/run/sirikata-container"
# Files in that folder.
REQUEST = "container.json"
PID = "pid"
RUNNER_PID = "runner"
SLOT = "slot"
HOSTS = "hosts"
COMPLETED = "completed"
# Inside that unit, the folder that the name server can read.
RESOLVER = "/run/sirikata-resolver"

# The upper layer of an overlay cannot be on another overlay, so local machines mount this folder's parent.
STORAGE = "/var/lib/containers/sirikata-cluster"
IMAGE_LAYERS = f"{STORAGE}/images"
WRITABLE_LAYERS = f"{STORAGE}/layers"
BUILD_CACHES = f"{STORAGE}/builds"
LOCAL_VOLUMES = f"{STORAGE}/volumes"

# The slot of a container is the last byte of its address.
PREFIX = CONTAINERS_PREFIX
NODE_ADDRESS = CONTAINERS_GATEWAY
SLOTS = range(2, 255)
# In the network of a container, where its connections to other services arrive.
RELAY = "127.0.0.2:12445"
