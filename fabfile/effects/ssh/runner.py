"""Commands on nodes: `Remote` runs scripts over Fabric's connections, one channel a command.

Scripts and their input go over a channel's standard input, never into a command line, where `ps` would show
them.
"""

import logging
import time
from collections.abc import Callable, Sequence

import paramiko

from ...core import look
from ...core.errors import ClusterError, CommandFailed, NodeError
from ...core.result import Payload, Result
from ...core.spec.node import Node
from ...core.ssh.answer import Call, OnOutput, OutputReader
from ...core.templates import Script
from .. import keys
from . import connection as connections
from .channel import Conversation, Exchange, Overlong
from .config import of_node
from .connection import Connection
from .fan_out import ask, fan_out
from .options import Access, Pem
from .private_keys import check_pem
from .reasons import Unreachable
from .sessions import close_channel

COMMAND_TIMEOUT = 600.0  # seconds without a byte from the node
# What timeout(1) exits with after it ended a command; the second one where that took SIGKILL.
_TIMED_OUT = (124, 137)
# Paramiko logs a traceback for every connection that fails; here, that is a NodeError.
logging.getLogger("paramiko").addHandler(logging.NullHandler())


class Remote:
    """Runs commands on the nodes of one cluster.

    changed  how many of them may have changed something, each counted at its start and at its end
    guard    is called before each of those, and may refuse it by raising ClusterError
    """

    def __init__(
        self,
        access: Access,
        explain: Callable[[Node], str] = lambda node: "",
        echo: Callable[[str], None] = lambda line: None,
    ) -> None:
        """`explain` returns what to look at when a node does not respond, in its provider's terms.

        `echo` shows each command before it runs, if the user chose that.
        """
        self.access, self._explain = access, explain
        self._echo = echo if access.options.echo else None
        self._checked = False
        self.changed = 0
        self.guard: Callable[[Node], None] = lambda node: None

    def unguarded(self) -> Remote:
        """The same connections, for the few changes that must work without the cluster's lock."""
        return Remote(self.access)

    def look(self, node: Node, scripts: Sequence[str], *, timeout: float) -> list[Result]:
        """The results of scripts that change nothing, run as root by one command.  Raises NodeError."""
        mark = keys.mark()
        asked = Call(look.together(scripts, mark), keys.mark(), root=True)
        done = self._execute(node, asked, timeout)
        results = look.parse(done.out, mark)
        if len(results) != len(scripts):
            raise NodeError(node.name, "did not answer all queries", done.last_words)
        return results

    def run(
        self,
        node: Node,
        script: str,
        *,
        stdin: Payload = b"",
        check: bool = True,
        timeout: float = COMMAND_TIMEOUT,
        limit: float = 0,
    ) -> Result:
        """Run a `sh` script as the node's administrator.

        `stdin` is what the script reads.  Raises NodeError when the node cannot be reached, when it is silent
        for `timeout` seconds, when the script takes more than `limit` seconds, which ends its processes, and,
        with `check`, when it exits with anything but 0.
        """
        call = Call(script, keys.mark(), seconds=limit, stdin=stdin)
        return self._change(node, call, timeout, check=check)

    def sudo(
        self,
        node: Node,
        script: str,
        *,
        stdin: Payload = b"",
        check: bool = True,
        timeout: float = COMMAND_TIMEOUT,
        limit: float = 0,
    ) -> Result:
        """Run a `sh` script as root; otherwise like `run`."""
        call = Call(script, keys.mark(), root=True, seconds=limit, stdin=stdin)
        return self._change(node, call, timeout, check=check)

    def watch(
        self, node: Node, script: str, on_output: OnOutput, *, timeout: float, stdin: Payload = b""
    ) -> Result:
        """Like `sudo`, whatever the script exits with.  `on_output` hears its lines as they come."""
        return self._change(
            node, Call(script, keys.mark(), root=True, stdin=stdin, on_output=on_output), timeout, check=False
        )

    def follow(self, node: Node, script: str, on_output: OnOutput, *, kept: int, limit: float = 0) -> Result:
        """Run a `sh` script that may print without end, whatever it exits with; otherwise like `run`.

        Its processes are ended when the connection ends, as by Ctrl-C.

        `on_output` hears its lines as they come, from two threads; the result has the last `kept` bytes of
        each output.
        """
        call = Call(script, keys.mark(), seconds=limit, bound=True, on_output=on_output, kept=kept)
        return self._change(node, call, check=False)

    def receive(
        self, node: Node, script: str, reader: OutputReader, *, sudo: bool = False, limit: float = 0
    ) -> Result:
        """Run a `sh` script and let `reader` read its standard output; otherwise like `run` or `sudo`."""
        return self._change(node, Call(script, keys.mark(), root=sudo, seconds=limit, reader=reader))

    def converse(self, node: Node, script: str, *, timeout: float) -> tuple[Conversation, str]:
        """Start a `sh` script as root that keeps running.  Returns it, and its first line.

        `timeout`: seconds for each answer.  Raises NodeError.
        """
        call = Call(script, keys.mark(), root=True)
        channel = self._channel(node, call)
        try:
            conversation = Conversation(channel, call, timeout)
            return conversation, conversation.read_line()
        except ConnectionError as error:
            self.forget(node)
            raise NodeError(node.name, f"the connection broke ({error})") from error

    def fan_out[T](self, nodes: Sequence[Node], action: str, function: Callable[[Node], T]) -> dict[str, T]:
        """`fan_out`, for which the private keys that were named are checked first: see check()."""
        self.check()
        return fan_out(nodes, action, function)

    def ask[T](self, nodes: Sequence[Node], question: Callable[[Node], T]) -> dict[str, T | ClusterError]:
        """What the question returns for each node, or why there is no answer: `fan_out.ask` after check()."""

        def silent(node: Node) -> NodeError:
            problem = "does not respond, while others do: it is frozen or overloaded, or its SSH server hangs"
            return NodeError(node.name, problem, self._advice(node))

        self.check()
        return ask(nodes, question, key=self._key, silent=silent)

    def check(self) -> None:
        """Check the private keys that were named, once.  Raises UsageError when one cannot be used."""
        if not self._checked:
            options = self.access.options
            chosen = [Pem(path, "-i or authentication.identities") for path in options.identities]
            for pem in [*chosen, *([self.access.pem] if self.access.pem else [])]:
                check_pem(pem, passphrase=options.passphrase)
        self._checked = True

    def connect(self, node: Node) -> Connection:
        """The node's connection, open.  Raises NodeError, without the provider's explanation."""

        def open_new() -> Connection:
            if not node.ssh_host:
                raise NodeError(node.name, f"has no address to connect to; it is {node.state}")
            found = Connection(of_node(node, self.access), self.access)
            try:
                found.open()
            except Unreachable as error:
                raise NodeError(node.name, error.problem, lasting=error.lasting) from error
            return found

        self.check()
        return connections.shared(self._key(node), open_new)

    def connection(self, node: Node) -> Connection:
        """The node's connection, open, for Fabric's own methods, too.  Raises NodeError."""
        try:
            return self.connect(node)
        except NodeError as error:
            advice = "" if error.lasting else self._advice(node)
            raise NodeError(node.name, error.problem, advice, lasting=error.lasting) from error

    def forget(self, node: Node) -> None:
        """Close the connection to a node that restarted or is gone."""
        connections.close(self._key(node))

    def _key(self, node: Node) -> connections.Key:
        return (str(self.access.known_hosts), node.host_pattern, node.ssh_host, node.ssh_port, node.user)

    def _advice(self, node: Node) -> str:
        """What the provider says of a node that does not respond."""
        try:
            return self._explain(node)
        except ClusterError:  # the provider's failure would hide the first one
            return ""

    def _change(
        self, node: Node, call: Call, timeout: float = COMMAND_TIMEOUT, *, check: bool = True
    ) -> Result:
        self.guard(node)
        self.changed += 1
        try:
            return self._execute(node, call, timeout, check=check)
        finally:
            self.changed += 1

    def _execute(self, node: Node, call: Call, timeout: float, *, check: bool = True) -> Result:
        channel = self._channel(node, call)
        if self._echo is not None:
            title = call.script.summary if isinstance(call.script, Script) else call.script
            self._echo(f"{node.name}: {'sudo ' if call.root else ''}{title}")
        started = time.monotonic()
        try:
            channel.settimeout(timeout)
            result = Exchange(channel, call, timeout).result()
        except TimeoutError as error:
            raise NodeError(node.name, f"was silent for {timeout:.0f} s") from error
        except Overlong as error:
            raise NodeError(node.name, "printed more output than the limit allows") from error
        except (OSError, EOFError, paramiko.SSHException) as error:
            self.forget(node)
            raise NodeError(node.name, f"the connection broke ({error or type(error).__name__})") from error
        finally:
            close_channel(channel)
        if call.seconds and result.exit in _TIMED_OUT and time.monotonic() - started >= call.seconds:
            problem = f"a command took longer than {call.seconds:g} s, and was ended"
            raise NodeError(node.name, problem, result.last_words)
        if result.exit < 0:  # whether the connection has ended, or ends within a second
            transport = channel.get_transport()
            transport.join(1.0)
            if not transport.is_active():
                self.forget(node)
                raise NodeError(node.name, "the connection broke while a command ran", result.last_words)
        if check and not result.ok:
            raise CommandFailed(node.name, result.ending, result.last_words)
        return result

    def _channel(self, node: Node, call: Call) -> paramiko.Channel:
        """A channel whose shell waits for the script of the call."""
        for last in (False, True):
            sessions = self.connection(node).sessions
            try:
                return sessions.start(call.command)
            except (OSError, EOFError, paramiko.SSHException) as error:
                # A connection that an earlier task opened may have ended with a reboot: open a new one, once.
                self.forget(node)
                if last:
                    raise NodeError(node.name, f"no channel ({error or type(error).__name__})") from error
        raise AssertionError("unreachable")
