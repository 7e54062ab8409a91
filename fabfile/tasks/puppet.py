"""Puppet: the master's files and the agents' runs."""

from typing import Any

from invoke.collection import Collection

from . import cluster_named, show, task
from .show.output import line


@task(changes=True)
def config(c: Any, name: str) -> None:
    """Install the cluster's files on its master."""
    show.puppet.master(cluster_named(c, name).configure_master())


@task(changes=True)
def restart(c: Any, name: str) -> None:
    """Run every Puppet agent and show the changes."""
    show.puppet.agents(cluster_named(c, name).run_agents)


@task(changes=True)
def update(c: Any, name: str) -> None:
    """Update the Puppet master, then run all agents."""
    cluster = cluster_named(c, name)
    show.puppet.agents(lambda: cluster.update_puppet(show.puppet.master))


@task(changes=True, help={"folder": "a folder with modules/ and data/, or 'off' for none"})
def code(c: Any, name: str, folder: str) -> None:
    """Give the Puppet master your own modules and Hiera data, and apply them."""
    is_changed = cluster_named(c, name).set_puppet_code(folder)
    line("your Puppet code is saved" if is_changed else "your Puppet code is unchanged")


ns = Collection("puppet", code, update)
ns.add_collection(Collection("master", config))
ns.add_collection(Collection("agents", restart))
