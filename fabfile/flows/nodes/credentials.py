"""The keys and tokens of a cluster, each generated once."""

from collections.abc import Callable, Collection

from ...core.errors import Preflight
from ...core.preview import Step
from ...core.spec.node import Node
from ...effects import changes, keys
from ...effects.ssh.known_hosts import remove_host
from ...effects.store.replica import Replica
from ...effects.store.store import Store
from ..session import Session


def make(session: Session) -> dict[str, str]:
    """The secrets that new machines get, by their name in the store; missing ones are generated."""
    store = session.store
    # A second operator logs in with a key of its own, which the machines get as that of an operator.
    if not (Replica(store, session.spec.provider).position.adopted and session.provider.users_keys):
        make_login_key(store)
    _make_pair(store, "bootstrap_key", keys.bootstrap_host_key)
    for name, generate in (("token", keys.token), ("authkey", keys.authkey)):
        if store.secret(name) is None:
            store.save_secret(name, generate())
    names = ("ssh_key.pub", "bootstrap_key", "bootstrap_key.pub", "token")
    return {name: (store.secret(name) or b"").decode() for name in names}


def renew_token(session: Session) -> None:
    """Generate a new token: the old one is useless once the master has the new one."""
    changes.announce(*renewal(session))
    session.store.save_secret("token", keys.token())


def renewal(session: Session) -> list[Step]:
    return [Step(session.spec.name, "generate a new token for the nodes' certificates")]


def make_login_key(store: Store) -> None:
    """Generate the key pair of the administrator's account, unless there is one."""
    _make_pair(store, "ssh_key", keys.login_key)


def _make_pair(store: Store, name: str, make: Callable[[], tuple[bytes, bytes]]) -> None:
    try:
        # A missing public key is derived from the private key.
        public = keys.public_line(store.secret(name) or b"")
    except ValueError:
        private, public = make()
        store.save_secret(name, private)
    if store.secret(f"{name}.pub") != public:
        store.save_secret(f"{name}.pub", public)


def require_authkey(session: Session) -> None:
    """Raise Preflight if the key that the machines share is not here: another one would divide them."""
    if session.store.secret("authkey") is not None:
        return
    name = session.spec.name
    path = session.store.secret_path("authkey")
    if session.spec.provider == "ec2":
        problem = f"the machines of {name!r} exist, but their keys are missing here"
        remedy = f"To fetch them: fab cluster.adopt {name} --pem=FILE"
    else:
        problem = f"{path} is missing: the key that the machines of {name!r} share"
        remedy = "Restore the file; the nodes have a copy in /etc/corosync/authkey"
    raise Preflight(f"{problem}. {remedy}; or to terminate the machines: fab cluster.nodes.terminate {name}")


def forget_machine(session: Session, node: Node) -> None:
    """Delete the host key and the certificate of a machine that is no longer one of the cluster."""
    state = session.store.state()
    keep_machines(session, {*state.keyed, *state.certified} - {node.id})


def keep_machines(session: Session, kept: Collection[str]) -> None:
    """Delete the host keys and the certificates of all machines but those, by their ids."""
    state = session.store.state()
    keyed = {node_id: pattern for node_id, pattern in state.keyed.items() if node_id in kept}
    for pattern in set(state.keyed.values()) - set(keyed.values()):
        remove_host(session.store.known_hosts, pattern)
    certified = tuple(node_id for node_id in state.certified if node_id in kept)
    session.store.update_state(keyed=keyed, certified=certified)
