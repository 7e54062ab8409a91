"""Differences between the replicas of a volume that no index lists, as a disk that forgets leaves them."""

import json
import shlex

from ..campaign.tree import LISTING
from .stores import BRICK, MEDIA, Stores

REPLICA = f"{BRICK}/volumes/media/files"
ASIDE = "/var/lib/sirikata-volumes/mount/aside"
_CLIENT = "sed -n '/^volume replica-{0}/,/^end-volume/p' /etc/sirikata-cluster/volumes/mount.vol"


def change_one_replica(site: Stores, number: int, folder: str, script: str) -> None:
    """Run a script in a folder of the volume, through a client that knows only that replica."""
    inner = (
        f"mount -t tmpfs none /tmp; {_CLIENT.format(number)} >/tmp/one.vol;"
        f" glusterfs --secure-mgmt -l /dev/null -f /tmp/one.vol /mnt;"
        f" cd /mnt/volumes/media/files/{folder}; {script}"
    )
    site.machine("node0").said(f"unshare --mount --pid --kill-child sh -ec {shlex.quote(inner)}")


def listing(site: Stores, node: str, place: str, folder: str) -> dict[str, str]:
    """The kind, mode and content of each path of a folder, in REPLICA or MEDIA."""
    done = site.machine(node).sudo(f"python3 - {place} {folder}", LISTING.encode())
    assert done.exit == 0, done
    return json.loads(done.out)


def require_everywhere(site: Stores, folder: str, wanted: dict[str, str]) -> None:
    for place in (REPLICA, MEDIA):
        for node in site.nodes:
            assert listing(site, node, place, folder) == wanted, f"{place} on {node}"


def damage(site: Stores, folder: str) -> dict[str, str]:
    """Make a folder in which each replica is wrong about some files.  Returns its right listing."""
    names = "replaced longer empty rotten mode lost0 lost1 lost2 moved/inner gone/deep/file"
    site.machine("node0").said(
        f"set -e; mkdir {MEDIA}/{folder}; cd {MEDIA}/{folder}; mkdir -p moved gone/deep;"
        f" for name in {names}; do echo right >$name; done; ln -s longer link"
    )
    wanted = listing(site, "node0", MEDIA, folder)
    change_one_replica(site, 0, folder, "rm lost0 replaced; echo former >replaced; echo old and long >longer")
    change_one_replica(site, 1, folder, "rm lost1 link; : >empty; echo deleted >back; mv moved unmoved")
    change_one_replica(site, 2, folder, "rm -r lost2 gone; echo wrong >rotten; chmod 600 mode; mkdir old")
    return wanted


def require_losing_versions(site: Stores, folder: str) -> None:
    """Assert that the versions of damage() are kept aside, and that the timeline says so."""
    losers = [("node0", "replaced"), ("node0", "longer"), ("node1", "back"), ("node2", "rotten")]
    paths = " ".join(f"{ASIDE}/*-{node}/media/files/{folder}/{name}" for node, name in losers)
    assert site.machine("node1").said(f"cat {paths}") == "former\nold and long\ndeleted\nwrong"
    events = json.loads(site.cluster.ok("cluster.timeline", "--json").out)
    repairs = [event for event in events if event["kind"] == "replica-repaired"]
    assert {event["subject"] for event in repairs if f"media:/{folder}/" in event["text"]} == set(site.nodes)
