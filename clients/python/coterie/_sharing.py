"""Lets concurrent attempts at one node share a request. Each gets the outcome that it would have had alone."""

import asyncio
from collections.abc import AsyncIterable
from contextvars import Context
from math import inf
from time import monotonic

from aiohttp import ClientResponse

from ._aiohttp import Session
from ._connections import Address, Exchange
from ._frames import MULTIPLEX, Headers, Results, frame, malformed, split
from ._response import Response, is_from_node

MIN_ENTRIES = 2
MAX_ENTRIES = 64
MAX_BODY_BYTES = 16 << 10
MAX_REQUEST_BYTES = 60 << 10
# Times are in seconds.
MAX_DELAY = 0.001
END_WAIT = 1  # for the end of a response after its last result
REFUSAL_PAUSE = 60
LARGE_KEYS_PAUSE = 1

_SEND_ALONE = 303


class Entry:
    """One attempt in a group."""

    __slots__ = "exchange", "text", "woken", "is_waiting", "goes_alone", "_group"

    def __init__(self, exchange: Exchange, text: str, group: "_Group") -> None:
        self.exchange = exchange
        self.text = text
        # It is also set once the group is slow. Each caller has its own, because a cancellation cancels it.
        self.woken: asyncio.Future[None] = group.loop.create_future()
        self.is_waiting = True
        self.goes_alone = False
        self._group = group

    def is_wanted(self) -> bool:
        return self.is_waiting and not (self.exchange.is_aborted or self.woken.cancelled())

    def wake(self) -> None:
        if not self.woken.done():
            self.woken.set_result(None)

    def end(self, outcome: Response | Exception) -> None:
        if self.is_waiting:
            self.exchange.outcome, self.is_waiting = outcome, False
            self._group.waiting -= 1
            self.wake()

    def send_alone(self) -> None:
        """Only for a read, or for a write that no node has started."""
        if self.is_wanted():
            self.goes_alone, self.exchange.was_sent = True, False
            self.end(self.exchange.outcome)

    async def wait(self) -> bool:
        """Waits for the outcome, or returns True if the exchange must go alone."""
        try:
            while self.is_waiting:
                self.woken = self._group.loop.create_future()
                await self.woken
            return self.goes_alone
        finally:
            self.leave()

    def leave(self) -> None:
        if self.is_waiting:
            self.end(self.exchange.outcome)
            self._group.stop_if_unwanted()


class _SharedExchange(Exchange):
    def __init__(self, address: Address, headers: Headers, entries: list[Entry]) -> None:
        body = frame([entry.text for entry in entries], [entry.exchange.body for entry in entries])
        connect_timeout = max(entry.exchange.connect_timeout for entry in entries)
        outer = dict(headers) | {"content-type": MULTIPLEX}
        super().__init__(address, "POST", "/v1/batch", outer, body, connect_timeout, inf)
        self.entries = entries

    def begin(self, blocking: object = None) -> None:
        """The body must not contain a call that has left while it was connecting."""
        self.is_aborted = not all(entry.is_wanted() for entry in self.entries)
        super().begin()
        for entry in self.entries:
            entry.exchange.was_sent = True


class _Group:
    """The attempts that share one request. Its task belongs to no caller, so it has none of their context variables."""

    def __init__(self, loop: asyncio.AbstractEventLoop, lane: "_Lane", headers: Headers) -> None:
        self.loop: asyncio.AbstractEventLoop = loop
        self.entries: list[Entry] = []
        self.size = 0
        self.waiting: int = 0  # the number of entries that have neither ended nor left
        self.task: asyncio.Task[None] | None = None
        self._lane = lane
        self._headers = headers
        self._due = inf
        self._timer: asyncio.TimerHandle | None = None
        self._is_complete = False

    def add(self, exchange: Exchange, text: str, size: int, due: float) -> Entry:
        self.entries.append(entry := Entry(exchange, text, self))
        self.size += size
        self.waiting += 1
        if due < self._due:  # One timer for all saves much of a call's CPU time.
            if self._timer:
                self._timer.cancel()
            self._due, self._timer = due, self.loop.call_later(due - monotonic(), self._on_slow)
        return entry

    def _on_slow(self) -> None:
        self._due = inf
        for entry in self.entries:
            entry.wake()

    def stop_if_unwanted(self) -> None:
        if self.task and not self.waiting and not self._is_complete:
            self.task.cancel()

    def end(self) -> None:
        if self._timer:
            self._timer.cancel()
        for entry in self.entries:
            if entry.is_waiting:
                entry.end(entry.exchange.outcome)
        self.entries = []  # A cycle would keep the bodies until the next garbage collection.

    async def run(self, session: Session) -> None:
        while len(entries := [entry for entry in self.entries if entry.is_wanted()]) >= MIN_ENTRIES:
            self.entries = entries
            exchange = _SharedExchange(self._lane.address, self._headers, entries)
            await session.perform(exchange, self._read)
            if not exchange.is_aborted:
                for entry in entries:
                    entry.end(exchange.outcome)
                return
        for entry in entries:
            entry.send_alone()

    async def _read(self, response: ClientResponse) -> None:
        status, head = response.status, Response(response.status, response.headers)
        if status == 200 and response.headers.get("Content-Type", "").startswith(MULTIPLEX) and is_from_node(head):
            return await self._deliver(Results(len(self.entries), head.headers), response.content.iter_any())
        if status == 429 or (status >= 500 and status != 501) or (status == 401 and is_from_node(head)):
            content = await response.read()
            for entry in self.entries:
                entry.end(Response(status, head.headers, content))
            return
        # A gateway does not pass this route. After a success, it may still have passed the writes.
        self._lane.refused_until = monotonic() + REFUSAL_PAUSE
        for entry in self.entries:
            if status >= 300 or entry.exchange.method == "GET":
                entry.send_alone()
        raise malformed(f"has the status {status}, but no results from a Coterie cluster")

    async def _deliver(self, results: Results, body: AsyncIterable[bytes]) -> None:
        large = 0
        async with asyncio.timeout(None) as timeout:
            async for piece in body:
                if self._is_complete:
                    raise malformed("continues after its last result")
                for index, response in results.feed(piece):
                    entry = self.entries[index]
                    if response.status_code != _SEND_ALONE or entry.exchange.method != "GET":
                        entry.end(response)
                        continue
                    entry.send_alone()
                    if (large := large + 1) > len(self.entries) / 2:
                        self._lane.large_until = monotonic() + LARGE_KEYS_PAUSE
                if not results.missing:
                    self._is_complete = True  # The connection can be used again once the response has ended.
                    timeout.reschedule(self.loop.time() + END_WAIT)
                elif not self.waiting:
                    return
        if results.missing:
            raise malformed("has ended early")


class _Lane:
    """What is open for one node, and until which times nothing or no read is shared with it."""

    def __init__(self, address: Address) -> None:
        self.address = address
        self.open: dict[Headers, _Group] = {}
        self.refused_until = self.large_until = -inf


class Sharing:
    """Collects the attempts of one event loop in groups.

    All nodes' groups close together. If those of a busy node stayed open for longer, a slow replica would attract
    the reads of the others.
    """

    def __init__(self, session: Session, tasks: set[asyncio.Task[object]]) -> None:
        self._loop = asyncio.get_running_loop()
        self._session = session
        self._tasks = tasks
        self._lanes: dict[Address, _Lane] = {}
        self._flush: asyncio.Handle | None = None
        self._in_flight = 0

    def join(self, exchange: Exchange, due: float) -> Entry | None:
        """Returns None if the exchange must go alone. The entry is woken no later than the time `due`."""
        if not (lane := self._lanes.get(exchange.address)):
            lane = self._lanes[exchange.address] = _Lane(exchange.address)
        now = monotonic()
        if now < lane.refused_until or (now < lane.large_until and exchange.method == "GET"):
            return None
        if len(exchange.body) > MAX_BODY_BYTES or not (parts := split(exchange)):
            return None
        headers, text = parts
        if (size := len(text) + 1 + len(exchange.body)) > MAX_REQUEST_BYTES:
            return None
        group = lane.open.get(headers)
        if group and group.size + size > MAX_REQUEST_BYTES:
            self._send(group)
            group = None
        if not group:
            group = lane.open[headers] = _Group(self._loop, lane, headers)
            # The callers of a request in flight will soon be back, so waiting for them makes the next one larger.
            if not self._flush and self._in_flight:
                self._flush = self._loop.call_later(MAX_DELAY, self._send_all)
            self._flush = self._flush or self._loop.call_soon(self._send_all)
        entry = group.add(exchange, text, size, due)
        if len(group.entries) == MAX_ENTRIES:
            self._send(lane.open.pop(headers))
        return entry

    def is_collecting(self, address: Address) -> bool:
        lane = self._lanes.get(address)
        return lane is not None and bool(lane.open)

    def close(self) -> None:
        for group in self._take_open():
            group.end()

    def _take_open(self) -> list[_Group]:
        if self._flush:
            self._flush.cancel()
        self._flush, groups = None, [group for lane in self._lanes.values() for group in lane.open.values()]
        for lane in self._lanes.values():
            lane.open.clear()
        return groups

    def _send_all(self) -> None:
        for group in self._take_open():
            self._send(group)

    def _send(self, group: _Group) -> None:
        def on_end(task: asyncio.Task[None]) -> None:
            self._tasks.discard(task)
            self._in_flight -= 1
            group.task = None
            group.end()
            self._send_all()

        if group.waiting < MIN_ENTRIES:
            for entry in group.entries:
                entry.send_alone()
            return group.end()
        self._in_flight += 1
        group.task = self._loop.create_task(group.run(self._session), context=Context())
        group.task.add_done_callback(on_end)
        self._tasks.add(group.task)
