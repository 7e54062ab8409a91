"""One command over one channel: its input and both outputs at the same time, in bounded memory.

Ours, where Fabric has `Connection.run`: that reads input a byte at a time, keeps all output, and takes what a
login shell prints for the command's own.
"""

import codecs
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from itertools import chain

import paramiko

from ...core.result import Result
from ...core.ssh.answer import Answer, Call
from .sessions import close_channel

_CHUNK = 32768  # bytes
# Characters of a line that are passed on before its end comes.
_LINE = 1 << 16
# Bytes of either output of a command whose answer is needed as a whole.
_ANSWER = 64 << 20


class _Broken(Exception):
    """The channel's own failure, not one of the files that an InputWriter or OutputReader works with."""

    def __init__(self, error: Exception) -> None:
        self.error = error


class Overlong(Exception):
    """A command printed more output than the limit allows."""


class Exchange:
    """A call and its input, for the shell that `call.command` started, and its outputs."""

    def __init__(self, channel: paramiko.Channel, call: Call, timeout: float) -> None:
        self._channel, self._call, self._timeout = channel, call, timeout
        self._failed: list[BaseException] = []
        self._kept = {False: ("", 0), True: ("", 0)}  # text and omitted bytes; True: of standard error
        self._active = time.monotonic()

    def result(self) -> Result:
        """Send the input, and read both outputs to their ends.

        Raises TimeoutError after `timeout` seconds without a byte, Overlong, what the channel raises
        (OSError, EOFError, SSHException), and what the input's writer and the reader raise: no OSError.
        """
        out, err = Answer(self._call.mark), Answer(self._call.mark)
        pieces, errors = self._pieces(out, self._channel.recv), self._pieces(err, self._channel.recv_stderr)
        # One thread writes the input and another one reads errors, so that neither side blocks the other.
        writing = self._start(self._write)
        reading = self._start(lambda: self._keep(errors, error=True))
        try:
            if self._call.reader is None:
                self._keep(pieces, error=False)
            else:
                self._call.reader(_reading(pieces))
                for _ in pieces:  # what the reader left
                    pass
            reading.join()
        except _Broken as broken:
            raise (self._failed[0] if self._failed else broken.error) from broken
        finally:
            writing.join(timeout=1)
        if self._failed:
            raise self._failed[0]
        code = self._channel.recv_exit_status() if out.code is None else out.code
        if not out.begun:  # something else than our shell ran: its words are the reason
            return Result(code or 127, out.noise, err.noise)
        (kept_out, omitted), (kept_err, more) = self._kept.values()
        return Result(code, kept_out, kept_err, omitted + more)

    def _start(self, function: Callable[[], None]) -> threading.Thread:
        def run() -> None:
            try:
                function()
            except BaseException as error:  # noqa: BLE001  # raised again by the thread that waits
                self._failed.append(error.error if isinstance(error, _Broken) else error)
                close_channel(self._channel)  # the command waits for more input, or continues to print

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def _write(self) -> None:
        def write(piece: bytes) -> None:
            sent = 0
            while sent < len(piece):
                try:
                    sent += self._channel.send(piece[sent : sent + _CHUNK])
                except TimeoutError:
                    continue  # the command may read later; the outputs tell whether it is silent
                except OSError as error:
                    raise _Broken(error) from error
                self._active = time.monotonic()

        stdin = self._call.stdin
        # It may end without reading all of it; its exit code tells whether that matters.
        with suppress(_Broken):
            write(self._call.head)
            write(stdin) if isinstance(stdin, bytes) else stdin(write)
            if not self._call.bound:  # for which the end of its input is that of the connection
                with suppress(OSError, EOFError):
                    self._channel.shutdown_write()

    def _pieces(self, answer: Answer, receive: Callable[[int], bytes]) -> Iterator[bytes]:
        while not answer.ended:
            try:
                chunk = receive(_CHUNK)
            except TimeoutError as error:
                if time.monotonic() - self._active >= self._timeout:
                    raise _Broken(error) from error
                continue  # the input or the other output was not silent
            except (OSError, EOFError, paramiko.SSHException) as error:
                raise _Broken(error) from error
            self._active = time.monotonic()
            if not chunk:
                break
            if piece := answer.take(chunk):
                yield piece
        if rest := answer.rest():
            yield rest

    def _keep(self, pieces: Iterator[bytes], *, error: bool) -> None:
        """Keep the last bytes of an output, and pass its lines on as they come."""
        limit, hear = self._call.kept, self._call.on_output
        kept, omitted = bytearray(), 0
        decoder, line = codecs.getincrementaldecoder("utf-8")("replace"), ""
        for piece in chain(pieces, [b""]):  # none: the end
            kept += piece
            surplus = len(kept) - (limit or _ANSWER)
            if surplus > 0 and not limit:
                raise Overlong
            if surplus > 0:
                del kept[:surplus]
                omitted += surplus
            if hear is None:
                continue
            # Whole lines, and what has no end where it is the last one or too long.
            text = line + decoder.decode(piece, final=not piece)
            lines, newline, line = text.rpartition("\n")
            if line and (not piece or len(line) > _LINE):
                lines, newline, line = text, "\n", ""
            if newline:
                hear(lines + "\n", error)
        self._kept[error] = kept.decode(errors="replace"), omitted


def _reading(pieces: Iterator[bytes]) -> Callable[[int], bytes]:
    """Pieces as a function that returns up to so many bytes of them, and none at their end."""
    left = b""

    def read(size: int) -> bytes:
        nonlocal left
        left = left or next(pieces, b"")
        piece, left = left[:size], left[size:]
        return piece

    return read


class Conversation:
    """A script that keeps running on a node, and answers in lines.  Methods raise ConnectionError."""

    def __init__(self, channel: paramiko.Channel, call: Call, timeout: float) -> None:
        self._channel = channel
        self._answer = Answer(call.mark)
        self._received = b""
        with _as_connection_error():
            channel.settimeout(timeout)
            channel.sendall(call.head)

    @property
    def is_open(self) -> bool:
        return not (self._channel.closed or self._channel.eof_received)

    def send(self, content: bytes) -> None:
        with _as_connection_error():
            self._channel.sendall(content)

    def read_line(self) -> str:
        """The next line of the script's output; empty if it has ended."""
        while b"\n" not in self._received and not self._answer.ended:
            with _as_connection_error():
                chunk = self._channel.recv(_CHUNK)
            if not chunk or len(self._received) > _ANSWER:
                return ""
            self._received += self._answer.take(chunk)
        line, _, self._received = self._received.partition(b"\n")
        return line.decode(errors="replace")

    def close(self) -> None:
        """End the script's input."""
        with suppress(ConnectionError), _as_connection_error():
            close_channel(self._channel)


@contextmanager
def _as_connection_error() -> Iterator[None]:
    try:
        yield
    except (OSError, EOFError, paramiko.SSHException) as error:
        raise ConnectionError(str(error) or type(error).__name__) from error
