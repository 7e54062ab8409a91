"""The output about Puppet masters and agents."""

from collections.abc import Callable, Mapping

from .output import line, results
lazy from ...core.puppet.runs import AgentRun
lazy from ...flows.puppet.master import MasterResult


def master(result: MasterResult) -> None:
    """The changed files of a Puppet master."""
    changed = ", ".join(result.changed) or "nothing"
    line(f"Puppet master {result.certname}: changed {changed}" + (", restarted" if result.restarted else ""))


def agents(run: Callable[[], Mapping[str, AgentRun]]) -> None:
    """Each node's agent run, with its changed resources, also if some nodes fail."""
    runs, error = results(run)
    for name, each in runs.items():
        line(f"{name}: {each.outcome} in {each.seconds:.1f} s")
        for change in each.changed:
            line(f"  {change}")
    if error:
        raise error
