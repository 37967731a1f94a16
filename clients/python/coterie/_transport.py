"""Retries and hedging."""

import re
import ssl
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, wait
from dataclasses import dataclass
from itertools import count
from os import getpid
from random import uniform
from time import monotonic, sleep

import httpx

from ._connections import Connections
from ._errors import RETRIABLE, CoterieError, UnavailableError, problem
from ._nodes import HedgeBudget, Node, NodeSelector, in_background

# Times are in seconds.
MAX_RETRY_WINDOW = 300  # half of the time for which the cluster deduplicates request ids
MAX_RETRY_AFTER = 60
CHECK_INTERVAL = 0.25
MIN_UPLOAD_BYTES_PER_SECOND = 64_000


@dataclass(frozen=True)
class Request:
    method: str
    target: str
    headers: dict[str, str]
    body: bytes = b""
    # Whether a write may be repeated after an unknown outcome, or how to find that out.
    resend: bool | Callable[[], bool] = False
    on_resend: tuple[Callable[[], None], ...] = ()


class _ProcessState:
    """What a forked process cannot use: sockets, locks, and the results of threads that it does not have."""

    def __init__(self, tls: ssl.SSLContext, nodes: Callable[[httpx.Client], NodeSelector]) -> None:
        self.connections = Connections(tls)
        self.http = httpx.Client(transport=self.connections, trust_env=False)
        self.nodes = nodes(self.http)
        self.hedges = HedgeBudget()


class Transport:
    def __init__(
        self,
        tls: ssl.SSLContext,
        nodes: Callable[[httpx.Client], NodeSelector],
        headers: dict[str, str],
        timeout: float,
        attempts: int,
    ) -> None:
        self.headers = headers
        self.timeout = timeout
        self.attempts = attempts
        self.turns = count()
        self.is_closed = False
        self._tls = tls
        # Inherited states stay referenced and are never closed, because a daemon may have reused their descriptors.
        self._states = {getpid(): _ProcessState(tls, nodes)}

    def state(self) -> _ProcessState:
        """Compares process ids, because a server that forks in C may skip the hooks of `os.register_at_fork`."""
        if state := self._states.get(getpid()):
            return state
        inherited = list(self._states.values())[-1]
        # setdefault is atomic. A lock could have been held at the fork.
        return self._states.setdefault(getpid(), _ProcessState(self._tls, inherited.nodes.after_fork))

    def close(self) -> None:
        self.is_closed = True
        self.state().http.close()

    def send(self, request: Request) -> httpx.Response:
        """Returns a successful response, or a read's 404 for a missing key."""
        call = _Call(self, request)
        try:
            return call.run()
        finally:
            for message in call.sent:
                call.state.connections.abort(message)


class _Call:
    """One request across all its attempts. A slow attempt may get a second one beside it, called a hedge."""

    def __init__(self, transport: Transport, request: Request) -> None:
        self.transport = transport
        self.state = transport.state()
        self.nodes = self.state.nodes
        self.request = request
        self.is_read = request.method in ("GET", "HEAD")
        self.is_key_read = self.is_read and request.target.count("/") == 4
        self.timeout = transport.timeout + len(request.body) / MIN_UPLOAD_BYTES_PER_SECOND
        self.turn = next(transport.turns)
        self.retry_until = monotonic() + MAX_RETRY_WINDOW
        self.tried: list[Node] = []
        self.sent: list[httpx.Request] = []
        self.running: dict[Future[httpx.Response], tuple[Node, float]] = {}
        self.not_before: dict[Node, float] = {}
        self.failures: dict[Node, str] = {}
        self.may_have_applied = False
        self.resend: Future[bool] | None = None

    def run(self) -> httpx.Response:
        while True:
            result = self.attempt()
            if isinstance(result, httpx.Response):
                return result
            if not self.has_attempts_left() or (self.may_have_applied and not self.may_resend(None)):
                raise result
            sleep(self.pause())

    def attempt(self) -> httpx.Response | CoterieError:
        """Returns an error that may be retried, and raises a final one."""
        if self.transport.is_closed:
            raise CoterieError("closed", "the client is closed", 0, self.may_have_applied)
        node, probe_failure = self.choose()
        if probe_failure:
            self.tried.append(node)
            return self.on_failure(node, probe_failure, was_sent=False)
        if (remaining := self.not_before.get(node, 0) - monotonic()) > 0:
            sleep(remaining)
        self.start(node)
        delay = self.state.hedges.delay()
        while True:
            wait(self.running, min(delay, self.timeout), FIRST_COMPLETED)
            delay = CHECK_INTERVAL
            for future, (node, started) in list(self.running.items()):
                if future.done() or monotonic() - started > self.timeout:
                    result = self.finish(future)
                    if isinstance(result, httpx.Response) or not self.running:
                        return result
                elif self.nodes.uses_probes:
                    self.check(node)

    def choose(self) -> tuple[Node, BaseException | None]:
        probed: dict[Node, BaseException | None] = {}
        unidentified = self.nodes.unidentified()
        while node := self.nodes.choose(self.turn, self.tried):
            if node not in unidentified or node in probed:
                return node, probed.get(node)
            try:
                probed[node] = None if node.identified else node.probe().exception(self.timeout)
            except TimeoutError as error:
                node.failed = True
                probed[node] = error
        raise UnavailableError("unreachable", self.nodes.describe_regions(), 0, self.may_have_applied)

    def start(self, node: Node) -> None:
        http, request = self.state.http, self.request
        headers = self.transport.headers | request.headers
        message = http.build_request(
            request.method,
            node.url + request.target,
            headers=headers,
            content=request.body,
            timeout=httpx.Timeout(self.timeout, connect=self.timeout / 2),
        )
        if self.may_have_applied or self.running:
            for listener in request.on_resend:
                listener()
        self.tried.append(node)
        self.sent.append(message)
        self.running[in_background(lambda: http.send(message))] = node, monotonic()

    def check(self, node: Node) -> None:
        """Listings are costly, and a repeated write can leave a sibling, so they wait until the node is frozen."""
        node.probe(CHECK_INTERVAL)
        frozen = node.is_frozen()
        if len(self.running) > 1 or not self.has_attempts_left() or not (self.is_key_read or frozen):
            return
        unusable = [node, *self.nodes.unidentified()]
        other = self.nodes.choose(self.turn, self.tried)
        if not other or other in unusable or other.is_down() or self.not_before.get(other, 0) > monotonic():
            return
        # A sick node must not overtake a healthy one, because its response may be stale.
        if self.may_resend(0) if frozen else (node.sick or not other.sick) and self.state.hedges.try_hedge():
            self.start(other)

    def finish(self, future: Future[httpx.Response]) -> httpx.Response | CoterieError:
        node, started = self.running.pop(future)
        try:
            response = future.result(0)
        except Exception as cause:
            return self.on_failure(node, cause, not isinstance(cause, (httpx.ConnectError, httpx.ConnectTimeout)))
        node.on_response(response)
        if self.is_key_read:
            self.state.hedges.on_read(monotonic() - started)
        status = response.status_code
        if status <= 300:
            return response
        error = problem(response, self.is_read, self.may_have_applied or bool(self.running))
        # A proxy's 404 does not mean that the key is missing. A response to HEAD has no problem document.
        if (
            self.is_key_read
            and status == 404
            and (error.code == "not-found" or "Coterie-Coordinator" in response.headers)
        ):
            return response
        if status >= 500 and self.nodes.uses_probes:
            node.probe(CHECK_INTERVAL)
        header = response.headers.get("Retry-After", "")
        retry_after = int(header) if re.fullmatch("[0-9]{1,9}", header) else 0
        if status not in RETRIABLE or retry_after > MAX_RETRY_AFTER:
            raise error
        if retry_after:
            self.not_before[node] = monotonic() + retry_after + self.pause()
        self.may_have_applied = error.may_have_applied
        return error

    def on_failure(self, node: Node, cause: BaseException, was_sent: bool) -> CoterieError:
        node.failed = True
        self.may_have_applied |= was_sent and not self.is_read
        self.failures[node] = f"{node.url}: {str(cause) or type(cause).__name__}"
        error = UnavailableError("unreachable", "; ".join(self.failures.values()), 0, self.may_have_applied)
        error.__cause__ = cause
        return error

    def may_resend(self, timeout: float | None) -> bool:
        if isinstance(self.request.resend, bool):
            return self.is_read or self.request.resend
        if self.resend is None or (self.resend.done() and self.resend.exception()):
            self.resend = in_background(self.request.resend)
        try:
            return self.resend.result(timeout)
        except Exception:
            return False

    def has_attempts_left(self) -> bool:
        return len(self.tried) < self.transport.attempts and monotonic() < self.retry_until

    def pause(self) -> float:
        return uniform(0.5, 1) * 0.025 * (1 << min(len(self.tried), 6))
