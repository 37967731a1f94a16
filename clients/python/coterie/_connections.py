"""A connection pool whose requests another thread can abort, which httpx's own pool does not allow."""

import socket
import ssl
from contextlib import suppress
from threading import Lock
from time import monotonic
from typing import Any
from weakref import WeakSet

import httpx

MAX_IDLE = 64
MAX_IDLE_SECONDS = 5


class _Connection:
    """Carries one request at a time, and reconnects when necessary."""

    def __init__(self, tls: ssl.SSLContext, address: bytes) -> None:
        self.address = address
        self.used_at = monotonic()
        self.transport = httpx.HTTPTransport(verify=tls, trust_env=False)
        self.socket: socket.socket | None = None


class Connections(httpx.BaseTransport):
    """The calling threads limit the connections. With a limit here, a frozen node could occupy all of them."""

    def __init__(self, tls: ssl.SSLContext) -> None:
        self._tls = tls
        self._lock = Lock()
        self._idle: list[_Connection] = []  # the least recently used first
        self._aborted: WeakSet[httpx.Request] = WeakSet()
        self._busy: dict[httpx.Request, _Connection] = {}
        self._closed = False

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        with self._lock:
            connection = self._busy[request] = self._take(request.url.netloc)

        def on_event(name: str, details: dict[str, Any]) -> None:
            if name.endswith(("connect_tcp.complete", "start_tls.complete")):
                connection.socket = details["return_value"].get_extra_info("socket")
            elif name.endswith("send_request_headers.started") and request in self._aborted:
                raise httpx.ConnectError("the request was aborted")

        request.extensions = {**request.extensions, "trace": on_event}
        try:
            response = connection.transport.handle_request(request)
            response.read()
            return response
        finally:
            with self._lock:
                del self._busy[request]
                if self._closed or request in self._aborted:
                    connection.transport.close()
                else:
                    self._put_back(connection)

    def _take(self, address: bytes) -> _Connection:
        for connection in reversed(self._idle):
            if connection.address == address:
                self._idle.remove(connection)
                return connection
        return _Connection(self._tls, address)

    def _put_back(self, connection: _Connection) -> None:
        connection.used_at = now = monotonic()
        self._idle.append(connection)
        while len(self._idle) > MAX_IDLE or now - self._idle[0].used_at > MAX_IDLE_SECONDS:
            self._idle.pop(0).transport.close()

    def abort(self, request: httpx.Request) -> None:
        """Stops a request unless it has ended, so that a frozen node does not run it later."""
        with self._lock, suppress(OSError):
            self._aborted.add(request)
            connection = self._busy.get(request)
            if connection and connection.socket:
                # SSLSocket's override would drop the encryption while another thread may be sending.
                socket.socket.shutdown(connection.socket, socket.SHUT_RDWR)

    def close(self) -> None:
        with self._lock:
            self._closed = True
            while self._idle:
                self._idle.pop().transport.close()
