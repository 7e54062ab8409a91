"""Take the primary and one standby from the former agent, and restart them under Patroni."""

from functools import partial

from ....core.errors import ClusterError
from ....core.postgresql.patroni import config
from ....core.spec.database import Database
from ....core.spec.node import Node
from ....core.upgrades import postgresql_agent as conversion
from ....core.upgrades.postgresql_agent import Handover
from ...facts import pacemaker, patroni
from ...facts import postgresql as facts
from ...pacemaker import addresses, configuration, quorum, settling
from ...postgresql import servers
from ...session import Session
from .nodes import SCRIPTS, await_primary, await_streaming, no_primary, nodes_named, run_on
from .standbys import clone_standby
from .state import unconverted_nodes


def fix_roles(session: Session, database: Database, chosen: str) -> Handover:
    """Choose the servers that Patroni gets, and take the database from the agent that could elect others."""
    cib = pacemaker.cib(session, session.running())
    roles = conversion.recorded(cib, database.id)
    if roles is None:
        settling.require_free(session, quorum.require(session), [database.id])
    if chosen:
        roles = Handover(chosen)
    elif roles and not conversion.has_former_agent(cib, database.id):
        return roles
    else:
        roles = _hold_primary(session, database)

    member = patroni.etcd_member(session)
    patroni.request(session, member, "forget", database=database.id)
    dynamic = config(database, paused=False)
    patroni.request(session, member, "configure", database=database.id, config=dynamic, leader=roles.primary)
    agent = addresses.agent(session)
    configuration.change(
        session, partial(conversion.replace_agent, database=database, handover=roles, agent=agent)
    )
    return roles


def _hold_primary(session: Session, database: Database) -> Handover:
    """Clone a standby, and keep its primary in that role."""
    release = partial(conversion.end, database=database)
    # An interrupted command may have held or stopped the database.
    configuration.change(session, release)
    view = await_primary(session, database)
    roles = Handover(view.primary, clone_standby(session, database, view))

    configuration.change(session, partial(conversion.begin, database=database, handover=roles))
    if facts.view(session, database).primary != roles.primary:
        configuration.change(session, release)
        raise ClusterError(f"the primary of {database.id} has changed meanwhile. Run the same command again")
    return roles


def hand_over(session: Session, database: Database, roles: Handover) -> None:
    """Restart the primary and its new standby under Patroni, and stop the other servers."""
    trusted = (roles.primary, roles.standby)
    unconverted = [node.name for node in unconverted_nodes(session, database)]
    answering = patroni.servers(session, database)
    if roles.primary not in answering and not patroni.election(session, database).leader:
        raise no_primary(session, database)

    run_on(session, database, unconverted, f"{SCRIPTS}/retire.sh")
    servers.write_files(session, database, nodes_named(session, set(unconverted) & set(trusted)))
    if roles.primary in unconverted and facts.view(session, database).primary:
        # The shutdown then has little to write.
        [primary] = nodes_named(session, [roles.primary])
        facts.run(session, database, primary, "sql.sh", stdin=b"checkpoint")

    def restart(node: Node) -> None:
        scripts = []
        if node.name in unconverted:
            scripts.append(f"{SCRIPTS}/halt.sh")
        if node.name in unconverted and node.name in trusted:
            scripts.append(f"{SCRIPTS}/unmark.sh")
        if node.name in trusted:
            scripts.append(f"{SCRIPTS}/start.sh")
        swap = "yes" if node.name == roles.standby else ""
        facts.run(session, database, node, *scripts, values={"swap": swap})

    session.remote.fan_out(nodes_named(session, answering), "start Patroni", restart)
    run_on(session, database, [await_primary(session, database).primary], f"{SCRIPTS}/probe.sh")
    configuration.wait_for_services(session)
    configuration.change(session, partial(conversion.end, database=database))
    if roles.standby in answering:
        await_streaming(session, database, roles.standby)
