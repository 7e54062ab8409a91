"""Scripts by which an ad-hoc host joins a cluster, and is released.

`join_script` runs before anything else is changed on the host: it records the host's state, and leaves a
program there that restores it, with this tool or without it.  From then on `install-packages` records what it
installs.  The scripts run as root.

Man pages: dpkg-query(1), apt-get(8), apt-mark(8), tar(1), systemctl(1).
"""

from typing import Final

from ...node.shared.contract import SAVED_HOSTS, STATE_FOLDER
from ..templates import render, script

# The records of a membership; `cluster` is its marker, `before` the host's earlier state.
HOME: Final = STATE_FOLDER
# The program that releases a host.
RELEASE: Final = f"{HOME}/take-off"


def join_script(cluster_id: str, node_name: str) -> str:
    """Records the state of a host, and marks it as a member of that cluster (`ClusterSpec.id`).

    Prints `joined`, or `member` if it was a member already.  Fails if the host is a member of another
    cluster, or if its release was interrupted.
    """
    return script(
        "adhoc/join.sh",
        "adhoc/places.sh",
        "adhoc/record.sh",
        home=HOME,
        before=f"{HOME}/before",
        cluster=cluster_id,
        node=node_name,
        program=release_program(),
    )


def release_program() -> str:
    """The program that `join_script` leaves on a host, which restores its earlier state."""
    return render("adhoc/release.sh.j2", home=HOME)


def release_script() -> str:
    """Releases a host by `release_program`.  `parse_release` reads what it prints.

    Changes and prints nothing on a host that is not a member.  The services of a member move to the others,
    to which it is a node that is switched off.
    """
    return script("adhoc/run-release.sh", program=RELEASE, text=release_program(), before=f"{HOME}/before")


def parse_release(text: str) -> list[str]:
    """What a release could not remove, each with the reason, by the output of `release_script`."""
    found = [line.partition(" ")[2].partition(": ") for line in text.splitlines() if line.startswith("kept ")]
    return [f"{what} was not removed: {why}" for what, _, why in found]


def restart_script() -> str:
    """Restarts a host immediately, like a power cut; ends before the host does."""
    return script("adhoc/restart.sh")


def names_script(*, saved: bool = False) -> str:
    """Replaces our block in /etc/hosts, and with `saved` its copy.  Standard input: its lines."""
    return script("machines/hosts-file.sh", "machines/names.sh", saved=SAVED_HOSTS if saved else "")
