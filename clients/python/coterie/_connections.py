"""A connection pool whose requests another thread can abort, which httpx's own pool does not allow."""

import socket
import ssl
from contextlib import suppress
from threading import Lock
from typing import Any

import httpx

MAX_IDLE_PER_NODE = 64


class _Connection:
    """Carries one request at a time, and reconnects when necessary."""

    def __init__(self, tls: ssl.SSLContext) -> None:
        self.transport = httpx.HTTPTransport(verify=tls, trust_env=False)
        self.socket: socket.socket | None = None


class Connections(httpx.BaseTransport):
    """The calling threads limit the connections. With a limit here, a frozen node could occupy all of them."""

    def __init__(self, tls: ssl.SSLContext) -> None:
        self._tls = tls
        self._lock = Lock()
        self._idle: dict[bytes, list[_Connection]] = {}
        self._busy: dict[httpx.Request, _Connection] = {}
        self._closed = False

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        with self._lock:
            idle = self._idle.setdefault(request.url.netloc, [])
            connection = self._busy[request] = idle.pop() if idle else _Connection(self._tls)

        def on_event(name: str, details: dict[str, Any]) -> None:
            if name.endswith(("connect_tcp.complete", "start_tls.complete")):
                connection.socket = details["return_value"].get_extra_info("socket")
            elif name.endswith("send_request_headers.started") and request not in self._busy:
                raise httpx.ConnectError("the request was aborted")

        request.extensions = {**request.extensions, "trace": on_event}
        try:
            response = connection.transport.handle_request(request)
            response.read()
            return response
        finally:
            with self._lock:
                if self._busy.pop(request, None) and not self._closed and len(idle) < MAX_IDLE_PER_NODE:
                    idle.append(connection)
                else:
                    connection.transport.close()

    def abort(self, request: httpx.Request) -> None:
        """Disconnects a request that is in progress, so that a frozen node does not run it later."""
        with self._lock, suppress(OSError):
            connection = self._busy.pop(request, None)
            if connection and connection.socket:
                # SSLSocket's override would drop the encryption while another thread may be sending.
                socket.socket.shutdown(connection.socket, socket.SHUT_RDWR)

    def close(self) -> None:
        with self._lock:
            self._closed = True
            for idle in self._idle.values():
                while idle:
                    idle.pop().transport.close()
