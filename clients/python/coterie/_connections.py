"""Connections whose requests can be aborted, and that tell whether they sent anything. httpx's pool does neither."""

import socket
from collections.abc import Callable
from contextlib import suppress
from threading import Lock
from time import monotonic
from typing import Any, Generic, TypeVar

import httpx

T = TypeVar("T")

MAX_IDLE_PER_NODE = 64
MAX_IDLE_SECONDS = 5


class Exchange:
    """One HTTP request and its outcome, which is a timeout until there is another."""

    def __init__(self, request: httpx.Request, connect_timeout: float, timeout: float) -> None:
        request.extensions = {"timeout": {"connect": connect_timeout, "read": timeout, "write": timeout}}
        self.request = request
        self.address = request.url.netloc
        self.outcome: httpx.Response | Exception = TimeoutError("timed out")
        self.was_sent = self.is_aborted = False
        self._lock = Lock()
        self._socket: socket.socket | None = None

    def begin(self, blocking: socket.socket | None = None) -> None:
        """Precedes the first byte."""
        with self._lock:
            if self.is_aborted:
                raise httpx.ConnectError("the request was aborted")
            self.was_sent, self._socket = True, blocking

    def end(self) -> bool:
        """Returns whether the connection can be used again."""
        with self._lock:
            self._socket = None
            return isinstance(self.outcome, httpx.Response) and not self.is_aborted

    def withdraw(self) -> bool:
        """Aborts the request only if nothing was sent."""
        with self._lock:
            self.is_aborted |= not self.was_sent
            return not self.was_sent

    def abort(self) -> None:
        """Wakes the thread that waits for the response. Afterwards, `was_sent` is final."""
        with self._lock:
            self.is_aborted = True
            if self._socket:
                with suppress(OSError):
                    # SSLSocket's override would drop the encryption while another thread may be sending.
                    socket.socket.shutdown(self._socket, socket.SHUT_RDWR)


class Connection(Generic[T]):
    """An httpx transport that carries one request at a time, and reconnects when necessary."""

    def __init__(self, transport: T) -> None:
        self.transport = transport
        self.stream: Any = None
        self.used_at = monotonic()

    def on_event(self, name: str, details: dict[str, Any]) -> None:
        if name.endswith(("connect_tcp.complete", "start_tls.complete")):
            self.stream = details["return_value"]
            # Otherwise, httpx 0.23 sends a body only after the delayed acknowledgement of the headers.
            self.stream.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def has_expired(self) -> bool:
        return monotonic() - self.used_at > MAX_IDLE_SECONDS


class Pool(Generic[T]):
    """The idle connections. The caller closes those that `put_back` and `drain` return."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._lock = Lock()
        self._idle: dict[bytes, list[Connection[T]]] = {}  # the least recently used first
        self._limit = MAX_IDLE_PER_NODE

    def has_open(self, address: bytes) -> bool:
        with self._lock:
            idle = self._idle.get(address)
            return bool(idle and not idle[-1].has_expired())

    def take(self, address: bytes) -> Connection[T]:
        with self._lock:
            if idle := self._idle.get(address):
                return idle.pop()
        return Connection(self._create())

    def put_back(self, connection: Connection[T], exchange: Exchange) -> list[Connection[T]]:
        if not exchange.end():
            return [connection]
        with self._lock:
            connection.used_at = monotonic()
            self._idle.setdefault(exchange.address, []).append(connection)
            return self._surplus()

    def drain(self) -> list[Connection[T]]:
        with self._lock:
            self._limit = 0
            return self._surplus()

    def _surplus(self) -> list[Connection[T]]:
        surplus = []
        for idle in self._idle.values():
            while idle and (len(idle) > self._limit or idle[0].has_expired()):
                surplus.append(idle.pop(0))
        return surplus
