"""The costs of machines until they are terminated."""

from collections.abc import Iterator
from contextlib import contextmanager

from ...core.errors import ClusterError
from ...effects.providers import is_ec2
from ..session import Session


@contextmanager
def report_costs_on_error(session: Session) -> Iterator[None]:
    """If the block fails, add a note on the machines that cost money, and how to terminate them."""
    try:
        yield
    except (ClusterError, KeyboardInterrupt) as error:
        if not is_ec2(session.provider):
            raise
        if charged := session.provider.charged():
            error.add_note(
                f"the EC2 machines cost money until they are terminated: {charged}. To continue, run the same"
                f" command again; to terminate them: fab cluster.nodes.terminate {session.spec.name}"
            )
        raise
