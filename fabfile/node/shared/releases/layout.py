"""Where releases and secrets are on a node.  Scripts in templates/depot/ and lacks.sh name some, too."""

from ..contract import RELEASES_FOLDER, SIRIKATA_FOLDER

ROOT = RELEASES_FOLDER
SECRETS = "/etc/sirikata-cluster/secrets"
BUILD_CACHES = "/var/cache/sirikata-builds"
SIRIKATA = SIRIKATA_FOLDER
# Programs that add releases or archives share it.  Pruning takes it alone.
LOCK = "/run/sirikata-cluster-releases.lock"
MANIFEST_LOCK = "/run/sirikata-cluster-manifest.lock"
# Fetches what is missing, and repeats that until it succeeds.
UNIT = "sirikata-releases.service"


def locks_folder() -> str:
    """Has a lock for each service, archive and layer that is being staged."""
    return f"{ROOT}/locks"


def blob_folder() -> str:
    """Has the layers of images and the packed archives of sources."""
    return f"{ROOT}/images/blobs"


def blob(sha256: str) -> str:
    return f"{blob_folder()}/{sha256}"


def archive_folder(sha256: str) -> str:
    return f"{ROOT}/archives/{sha256}"


def release_folder(service: str, release: str) -> str:
    return f"{ROOT}/releases/{service}/{release}"


def ready_file(service: str, release: str) -> str:
    """Exists once a release is complete.  A rename cannot say so: builds record the path of their folder."""
    return f"{release_folder(service, release)}.ready"


def secrets_file(service: str, version: str) -> str:
    return f"{SECRETS}/{service}.{version}"


def build_cache(service: str) -> str:
    return f"{BUILD_CACHES}/{service}"
