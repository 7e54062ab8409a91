"""Configure the Puppet master, and run the agents."""

from collections.abc import Callable

from ... import flows
from .access import Access
lazy from ...core.puppet.runs import AgentRun
lazy from ...flows.puppet.master import MasterResult


class PuppetMethods(Access):
    def configure_master(self) -> MasterResult:
        """Install everything that the cluster needs on its Puppet master, and wait until it responds."""
        with self._change("puppet.master.config") as session:
            flows.puppet.master.begin(session)
            return flows.puppet.master.configure(session)

    def run_agents(self) -> dict[str, AgentRun]:
        """Run the Puppet agent of every running node in the foreground; by node name."""
        return self._do("puppet.agents.restart", flows.puppet.agents.run_all)

    def update_puppet(self, show: Callable[[MasterResult], None]) -> dict[str, AgentRun]:
        """Configure the master, then run every agent.  `show` receives the master's changes before that."""
        with self._change("puppet.update") as session:
            flows.puppet.master.begin(session, then=flows.puppet.agents.steps(session))
            show(flows.puppet.master.configure(session))
            return flows.puppet.agents.run_all(session)
