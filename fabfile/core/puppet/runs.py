"""Puppet agents: the scripts that set one up and run it, and the parser of its report.

puppet-agent(8); Puppet documentation, "Report format" (version 12; older ones differ in nothing that is read
here).
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal

import yaml

from ...node.shared.contract import DEBIANS_PUPPET, PUPPET_FAILURE, VENDORS_PUPPET
from ..adhoc.membership import HOME
from ..look import Question
from ..spec.cluster import ClusterSpec
from ..templates import script
from .files import checksums

_APPLIED = "puppet/applied.sh"

Outcome = Literal["unchanged", "changed", "failed"]


@dataclass(frozen=True)
class Change:
    """The outcome for one resource, `File[/etc/corosync/corosync.conf]`, in Puppet's words."""

    resource: str
    message: str

    def __str__(self) -> str:
        return f"{self.resource}: {self.message}"


@dataclass(frozen=True, kw_only=True)
class AgentRun:
    """One watched run of one node's agent.

    exit         the agent's exit code
    outcome      `failed` when any resource failed, or when there was no catalog to apply
    changed      the resources that were changed
    failed       the resources that could not be changed
    skipped      the resources left out, since one that they depend on failed
    left_out     the resources left out though none failed, as by a schedule or `noop` of their own
    seconds      the duration of the run, from the start of its process
    environment  the environment of the catalog
    errors       the errors of the run, other than those of resources
    """

    node: str
    exit: int
    outcome: Outcome
    changed: tuple[Change, ...] = ()
    failed: tuple[Change, ...] = ()
    skipped: tuple[str, ...] = ()
    left_out: tuple[str, ...] = ()
    seconds: float = 0.0
    environment: str = ""
    errors: tuple[str, ...] = ()


def run_script(spec: ClusterSpec, *, catalog: str = "", environment: str = "", trial: bool = False) -> str:
    """Runs the agent once in the foreground, and starts its daemon again.  Prints `exit CODE` and the report.

    Its standard input is the cluster's token, with which a node requests its certificate.  `catalog`
    identifies the master's files, for drift().  `environment`: that of a new agent, which then need not ask
    its master for it.  `trial`: only compile the catalog.
    """
    return script(
        "puppet/environment.sh",
        "puppet/agent-find.sh",
        "puppet/agent-proof.sh",
        _APPLIED,
        "puppet/agent-run.sh",
        cluster=spec.name,
        catalog=catalog,
        own=HOME,
        environment=environment,
        trial="yes" if trial else "",
        debians=DEBIANS_PUPPET,
        vendors=VENDORS_PUPPET,
    )


def drift(catalog: str, files: Mapping[str, bytes]) -> Question[tuple[str, ...]]:
    """The changes on a node since its last run in the foreground, and whether that had another catalog.

    `files`: files that others than Puppet may have installed, by path.
    """
    sums = checksums(files).strip()
    asked = script(_APPLIED, "puppet/agent-drift.sh", catalog=catalog, sums=sums)
    changed = {catalog: "the master's files have changed"}
    return Question(asked, lambda done: tuple(changed.get(line, line) for line in done.out.splitlines()))


def periodic_failure() -> Question[str]:
    """The error of a node's last periodic run; empty if there was none.  The module's run-agent keeps it."""
    return Question(f"cat {PUPPET_FAILURE}", lambda done: done.out.strip(), checked=False)


def parse_run(node: str, out: str, log: str) -> AgentRun:
    """The output of `run_script`: the outcome of one run."""
    head, _, text = out.partition("\n")
    code = int(head.removeprefix("exit ")) if re.fullmatch(r"exit \d+", head) else 1
    # The report, with its Ruby objects as plain mappings; empty if there is none.
    plain = re.sub(r"(?m)(^---|[:-]) !ruby/\S+", r"\1", text)
    try:
        report = yaml.load(plain, Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    except yaml.YAMLError:
        report = None
    report = report if isinstance(report, dict) else {}
    logs, statuses = report.get("logs") or [], [*(report.get("resource_statuses") or {}).values()]

    broken = [status for status in statuses if status.get("failed") or status.get("failed_to_restart")]
    skipped = tuple(str(status.get("resource")) for status in statuses if status.get("skipped"))
    simulated = tuple(
        str(status.get("resource"))
        for status in statuses
        if any(event.get("status") == "noop" for event in status.get("events") or ())
    )
    # 0: nothing to do, 2: changed, 4 and 6: resources failed, 1: no run (puppet-agent(8),
    # --detailed-exitcodes).
    bad = code not in (0, 2) or report.get("status") in (None, "failed") or broken
    times = report.get("metrics", {}).get("time", {}).get("values", [])

    errors = [each.get("message") for each in logs if each.get("level") in ("err", "crit", "alert", "emerg")]
    lines = [line.strip() for line in log.splitlines() if line.strip()]
    errors += [line.removeprefix("Error: ") for line in lines if line.startswith(("Error: ", "Exiting;"))]
    if not errors and not logs:
        errors = lines[-3:]
    return AgentRun(
        node=node,
        exit=code,
        outcome="failed" if bad else "changed" if code == 2 else "unchanged",
        changed=tuple(
            _change(each, "success") for each in statuses if each.get("changed") and each not in broken
        ),
        failed=tuple(_change(status, "failure", logs) for status in broken),
        skipped=skipped if broken else (),
        left_out=(() if broken else skipped) + simulated,
        seconds=next((float(value[2]) for value in times if value[0] == "total"), 0.0),
        environment=str(report.get("environment") or ""),
        errors=tuple(dict.fromkeys(str(text).strip() for text in errors)),
    )


def _change(status: dict[str, Any], kind: str, logs: Sequence[dict[str, Any]] = ()) -> Change:
    """A resource, with the messages of its events of that kind.

    A command that failed also has its last lines, which Puppet logs as notices.
    """
    resource, events = str(status.get("resource")), status.get("events") or []
    messages = [str(event.get("message")) for event in events if event.get("status") == kind]
    messages = messages or [str(event.get("message")) for event in events]
    message = "; ".join(dict.fromkeys(messages)) or kind
    words = [
        str(entry.get("message")).strip()
        for entry in logs
        if entry.get("level") == "notice" and str(entry.get("source")).endswith(f"/{resource}/returns")
    ]
    return Change(resource, f"{message}: {' '.join(words[-2:])}" if words else message)


def explain(run: AgentRun, cluster: str) -> tuple[str, str]:
    """Why a run failed: the problem in one line, and the agent's own message."""
    if run.failed:
        text = f"Puppet failed to apply {len(run.failed)} of its resources"
        text += f", and skipped {len(run.skipped)} that depend on them" if run.skipped else ""
        return text, _shorten([str(change) for change in run.failed])
    words, names = "\n".join(run.errors), {"cluster": cluster, "node": run.node}
    for pattern, problem in _REASONS:
        if re.search(pattern, words):
            problem = problem.format(**names, index=run.node.removeprefix("node"))
            return problem, _shorten(run.errors)
    without = " and wrote no report" if run.exit in (0, 2) else ""
    return f"the Puppet agent exited with {run.exit}{without}", _shorten(run.errors)


_RENEW = (
    "Give the node a new certificate: fab cluster.nodes.run {cluster} 'sudo rm -rf \"$(sudo puppet config"
    " print ssldir --section agent)\"' --on={index}, then fab puppet.agents.restart {cluster}"
)

# By the agent's messages; the first match counts.  Puppet's lib/puppet/ssl/state_machine.rb,
# lib/puppet/ssl/verifier.rb.
_REASONS = (
    (
        r"no certificate found and waitforcert is disabled|has not been signed",
        (
            "the Puppet master does not sign its certificate: it may lack the node's name or the current"
            " token, or have refused an earlier request of that name. To renew its files and remove such"
            " requests: fab puppet.master.config {cluster}; then try again. If that does not help, check the"
            " log of its server"
        ),
    ),
    (
        r"certificate verify failed|self.signed certificate in certificate chain|unable to get local issuer",
        "it trusts a different Puppet master, for example because the master was rebuilt. " + _RENEW,
    ),
    (
        r"alert certificate (unknown|revoked|expired)|certificate revoked|does not match its private key|"
        r"does not match the local|mismatch between the CSR",
        "the Puppet master no longer accepts its certificate, or has a different certificate of the same"
        " name (on the master: puppetserver ca clean --certname {node}.{cluster}). " + _RENEW,
    ),
    (
        r"Connection refused|Failed to open TCP connection|No route to host|execution expired|getaddrinfo",
        (
            "it cannot reach the Puppet master. Check there that the server runs (systemctl status"
            " puppetserver), and that the node may connect to its port 8140"
        ),
    ),
    (
        r"Run of Puppet configuration client already in progress|maxwaitforlock timeout",
        "another run of its agent does not finish. Run the same command again in a few minutes",
    ),
    (
        r"administratively disabled",
        "its Puppet agent is disabled. Enable it: fab cluster.nodes.run {cluster} 'sudo puppet agent"
        " --enable', then fab puppet.agents.restart {cluster}",
    ),
    (
        r"Could not retrieve catalog|Evaluation Error|Syntax error|Server Error",
        "the Puppet master cannot compile its catalog",
    ),
)


def _shorten(texts: Sequence[str]) -> str:
    """The first few lines.

    Of a long line the beginning, and the end, which often has the reason of a failure.
    """
    lines = [" ".join(text.split()) for text in texts]
    lines = [line if len(line) <= 320 else f"{line[:140]} ... {line[-170:]}" for line in lines]
    more = [f"... and {len(lines) - 4} more"] if len(lines) > 4 else []
    return "\n".join(lines[:4] + more)


def agent_setup(spec: ClusterSpec, *, server: str, token: str, name: str = "", own: str = "") -> str:
    """A script that turns a machine into an agent of the cluster's Puppet master, whose certname is `server`.

    It holds the token, so the file that it is written to must be readable by root only.  The certname is the
    machine's host name, up to the first dot, and the cluster's name; `name` takes the place of the host name.
    `own` is a folder for the agent's certificates, on a host that may use Puppet for other things; empty:
    Puppet's default.
    """
    return script(
        *_INSTALL,
        "sh/enable.sh",
        "puppet/agent-find.sh",
        "puppet/agent-proof.sh",
        "puppet/agent-setup.sh",
        cluster=spec.name,
        server=server,
        token=token,
        node=name,
        own=own,
        own_master="yes" if spec.own_master else "",
        debians=DEBIANS_PUPPET,
        vendors=VENDORS_PUPPET,
    )


def install_script() -> str:
    """The first part of `agent_setup`, without any data of the cluster: installs a missing agent."""
    return script(*_INSTALL)


def reset_certificates_script() -> str:
    """Removes the agent's keys and certificates; its next run requests a new certificate."""
    return script("puppet/environment.sh", "puppet/agent-reset.sh")


_INSTALL = ("puppet/environment.sh", "puppet/install.sh.j2", "puppet/agent-install.sh")
