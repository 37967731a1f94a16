"""Blocking I/O. A request runs on the calling thread, and gets a second one only if it is slow or must connect."""

import ssl
import sys
from asyncio import CancelledError
from collections.abc import Callable, Collection, Coroutine, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, wait
from contextlib import AbstractAsyncContextManager, contextmanager, nullcontext, suppress
from contextvars import copy_context
from math import inf
from os import getpid
from threading import Condition, Event, Thread, local
from time import monotonic, sleep
from typing import Any, TypeVar, cast

import httpx

from ._connections import Exchange, Pool
from ._io import CHECK_INTERVAL, CLEANUP_WAIT, Task, Work
from ._transport import Transport

T = TypeVar("T")


class _ThreadState(local):
    stop: Event | None = None  # cancels the thread's sleeps and waits


_thread = _ThreadState()
_IDLE_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


def run(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine on this thread. Its awaits must block instead of suspending."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    coroutine.close()
    raise RuntimeError("the blocking client cannot await; use the asyncio client")


@contextmanager
def cancelled_by(stop: Event) -> Iterator[None]:
    """Lets another thread cancel this thread's calls."""
    outer = _thread.stop
    try:
        _thread.stop = stop
        yield
    finally:
        _thread.stop = outer


def _require_running() -> None:
    if _thread.stop and _thread.stop.is_set():
        raise CancelledError


class _Task(Future[T]):
    _stop: Event | None = None

    def start(self, work: Work[T], stop: Event | None = None) -> "_Task[T]":
        """Uses a daemon thread, because an executor would delay the program's exit while a node is frozen."""
        self._stop = stop or Event()
        try:
            if sys.is_finalizing():
                raise RuntimeError("the interpreter is exiting")  # Python 3.11 would wait for the thread forever.
            Thread(target=copy_context().run, args=(self._run, work), name="coterie-task", daemon=True).start()
        except RuntimeError as error:
            self.set_exception(error)
            raise
        return self

    def _run(self, work: Work[T]) -> None:
        _thread.stop = self._stop
        try:
            self.set_result(run(work()))
        except BaseException as error:
            self.set_exception(error)

    def cancel(self) -> bool:
        if self._stop:
            self._stop.set()
        return False


class _Timer:
    """One thread for all clients of a process. It sleeps through the requests that end in time."""

    def __init__(self) -> None:
        self._changed = Condition()
        self._due: dict[Callable[[], None], float] = {}
        self._wakes_at = inf
        self._is_started = False

    def add(self, action: Callable[[], None], due: float) -> None:
        with self._changed:
            if not self._is_started:
                Thread(target=self._run, name="coterie-timer", daemon=True).start()
                self._is_started = True
            self._due[action] = due
            if due < self._wakes_at:
                self._wakes_at = due
                self._changed.notify()

    def remove(self, action: Callable[[], None]) -> bool:
        """Returns whether that was in time to prevent the action."""
        with self._changed:
            return self._due.pop(action, None) is not None

    def _run(self) -> None:
        while True:
            self._next()()

    def _next(self) -> Callable[[], None]:
        with self._changed:
            while True:
                while (left := self._wakes_at - monotonic()) > 0:
                    self._changed.wait(None if left == inf else left)
                self._wakes_at = min(self._due.values(), default=inf)
                if self._wakes_at <= monotonic():
                    action = min(self._due, key=self._due.__getitem__)
                    del self._due[action]
                    return action


_timers: dict[int, _Timer] = {}  # by process id


class _MustConnect(Exception):
    """Nothing can interrupt a name lookup or a connect, so the calling thread leaves them to another."""


def _clear_tls_errors() -> None:
    """Empties this thread's OpenSSL error queue, as a side effect of creating a TLS object.

    Python 3.13 and later leave a broken socket's error there, and report it for the thread's other TLS sockets:
    https://github.com/python/cpython/issues/148594
    """
    _IDLE_TLS.wrap_bio(ssl.MemoryBIO(), ssl.MemoryBIO(), server_hostname="unused")


class _BlockingIO:
    def __init__(self, tls: ssl.SSLContext) -> None:
        self._pool = Pool(lambda: httpx.HTTPTransport(verify=tls, trust_env=False))
        self._timer = _timers.setdefault(getpid(), _Timer())

    def spawn(self, work: Work[object]) -> Task:
        return _Task[object]().start(work)

    async def clean_up(self, work: Work[object]) -> None:
        wait([_Task[object]().start(work)], CLEANUP_WAIT)

    async def sleep(self, seconds: float) -> None:
        if not _thread.stop:
            sleep(seconds)
        elif _thread.stop.wait(seconds):
            raise CancelledError

    async def wait(self, tasks: Collection[Any], seconds: float) -> None:
        until = monotonic() + seconds
        while not any(task.done() for task in tasks):
            _require_running()
            if (left := until - monotonic()) <= 0:
                return
            wait(tasks, min(left, CHECK_INTERVAL), FIRST_COMPLETED)

    def admit(self, url: str, seconds: float, give_up: Callable[[], bool]) -> AbstractAsyncContextManager[bool]:
        return nullcontext(True)  # the calling threads limit the connections

    async def perform(self, exchange: Exchange, on_caller: bool = False) -> None:
        connection = self._pool.take(exchange.address)

        def on_event(name: str, details: dict[str, Any]) -> None:
            connection.on_event(name, details)
            if name.endswith("send_request_headers.started"):
                exchange.begin(connection.stream.get_extra_info("socket"))
            elif name.endswith("connect_tcp.started") and on_caller:
                raise _MustConnect

        request = exchange.request
        request.extensions = {**request.extensions, "trace": on_event}
        try:
            response = connection.transport.handle_request(request)
            response.read()
            response.request, exchange.outcome = request, response
        except Exception as error:
            if on_caller and not isinstance(error, httpx.HTTPError):
                raise  # also what a signal handler has raised
            exchange.outcome = error
        finally:
            if request.url.scheme == "https":
                _clear_tls_errors()  # also after a response, because httpx ignores a failed upload
            for surplus in self._pool.put_back(connection, exchange):
                surplus.transport.close()

    async def supervise(self, exchange: Exchange, due: float, watch: Callable[[Task], Coroutine[Any, Any, T]]) -> T:
        _require_running()
        if not self._pool.has_open(exchange.address):
            return await watch(self.spawn(lambda: self.perform(exchange)))
        task: _Task[None] = _Task()
        watcher: _Task[T] = _Task()
        context, stop = copy_context(), _thread.stop

        def on_slow() -> None:
            watcher.add_done_callback(lambda _: exchange.abort())
            with suppress(RuntimeError):  # the caller gets it from the watcher
                context.run(watcher.start, lambda: watch(task), stop)

        try:
            self._timer.add(on_slow, due)
            await self.perform(exchange, on_caller=True)
            task.set_result(None)
        except _MustConnect:
            task.start(lambda: self.perform(exchange))
        except BaseException as error:
            task.set_exception(error)
            raise
        finally:
            was_fast = self._timer.remove(on_slow)
        return await watch(task) if was_fast else watcher.result()

    async def close(self) -> None:
        for connection in self._pool.drain():
            connection.transport.close()


class BlockingTransport(Transport):
    def _create_io(self) -> _BlockingIO:
        return _BlockingIO(self._tls)
