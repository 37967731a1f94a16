"""I/O on the running event loop."""

import asyncio
import ssl
from collections import defaultdict
from collections.abc import AsyncIterator, Callable, Collection, Coroutine
from contextlib import asynccontextmanager, suppress
from functools import partial
from typing import Any, TypeVar

import httpx
from anyio import CancelScope

from ._connections import MAX_IDLE_PER_NODE, Connection, Exchange, Pool
from ._io import CHECK_INTERVAL, CLEANUP_WAIT, Task, Work
from ._transport import Transport

T = TypeVar("T")


class _Queue:
    """Limits the requests to one node. A frozen node could use up a limit that all nodes share."""

    def __init__(self) -> None:
        self.slots = asyncio.Semaphore(MAX_IDLE_PER_NODE)
        self._front = asyncio.Lock()

    async def enter(self, seconds: float, give_up: Callable[[], bool]) -> bool:
        """Only the request at the front checks the node, so a long queue takes no CPU time."""
        if not (self.slots.locked() or self._front.locked()):
            return await self.slots.acquire()
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds), self._front:
                while not give_up():
                    with suppress(TimeoutError):
                        async with asyncio.timeout(CHECK_INTERVAL):
                            return await self.slots.acquire()
        return False


class _AsyncIO:
    def __init__(self, tls: ssl.SSLContext) -> None:
        self._pool = Pool(lambda: httpx.AsyncHTTPTransport(verify=tls, trust_env=False))
        self._queues: dict[str, _Queue] = defaultdict(_Queue)
        # The loop has only weak references to its tasks.
        self._tasks: set[asyncio.Task[object]] = set()
        self._cleanups: set[asyncio.Task[object]] = set()
        self._closing: set[asyncio.Task[object]] = set()

    def spawn(self, work: Work[object]) -> Task:
        return _start(work, self._tasks)

    async def clean_up(self, work: Work[object]) -> None:
        # A cancelled anyio scope interrupts every await, and the event loop may end right after it.
        with CancelScope(shield=True):
            await self.wait([_start(work, self._cleanups)], CLEANUP_WAIT)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def wait(self, tasks: Collection[Any], seconds: float) -> None:
        await asyncio.wait(tasks, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)

    @asynccontextmanager
    async def admit(self, url: str, seconds: float, give_up: Callable[[], bool]) -> AsyncIterator[bool]:
        queue = self._queues[url]
        admitted = await queue.enter(seconds, give_up)
        try:
            yield admitted
        finally:
            if admitted:
                queue.slots.release()

    async def perform(self, exchange: Exchange) -> None:
        connection = self._pool.take(exchange.address)

        async def on_event(name: str, details: dict[str, Any]) -> None:
            connection.on_event(name, details)
            if name.endswith("send_request_headers.started"):
                exchange.begin()

        request = exchange.request
        request.extensions = {**request.extensions, "trace": on_event}
        try:
            response = await connection.transport.handle_async_request(request)
            await response.aread()
            response.request, exchange.outcome = request, response
        except Exception as error:
            exchange.outcome = error
        finally:
            self._discard(self._pool.put_back(connection, exchange))

    async def supervise(self, exchange: Exchange, due: float, watch: Callable[[Task], Coroutine[Any, Any, T]]) -> T:
        return await watch(self.spawn(lambda: self.perform(exchange)))

    async def close(self) -> None:
        self._discard(self._pool.drain())
        with CancelScope(shield=True):
            try:
                if self._cleanups:
                    await asyncio.wait(self._cleanups, timeout=CLEANUP_WAIT)
            finally:
                await self._cancel_tasks()

    async def _cancel_tasks(self) -> None:
        """Spares the cleanups that this causes. It repeats, because httpx can lose a cancellation while it connects."""
        tasks = (self._tasks | self._cleanups) - {asyncio.current_task()}
        while tasks:
            for task in tasks:
                task.cancel()
            _, tasks = await asyncio.wait(tasks, timeout=CHECK_INTERVAL)
        if self._closing:
            await asyncio.wait(self._closing)

    def _discard(self, connections: list[Connection[httpx.AsyncHTTPTransport]]) -> None:
        """Uses tasks of its own, which the cancellation of a request does not interrupt."""
        for connection in connections:
            _start(partial(_close, connection), self._closing)


def _start(work: Work[object], tasks: set[asyncio.Task[object]]) -> Task:
    task = asyncio.create_task(work())
    tasks.add(task)
    task.add_done_callback(tasks.discard)
    return task


async def _close(connection: Connection[httpx.AsyncHTTPTransport]) -> None:
    """Closes the stream itself, because httpx loses it if a TLS handshake is cancelled."""
    if connection.stream:
        with suppress(Exception):
            await connection.stream.aclose()


class AsyncTransport(Transport):
    def _loop(self) -> asyncio.AbstractEventLoop:
        return asyncio.get_running_loop()

    def _create_io(self) -> _AsyncIO:
        return _AsyncIO(self._tls)
