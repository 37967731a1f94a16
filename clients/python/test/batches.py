"""Concurrent flushes, their memory, and expired ids. The scenarios have the rules that all clients share."""

import asyncio
import gc
import json
import signal
import ssl
import weakref
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Semaphore, Thread, get_ident
from typing import Any
from unittest import IsolatedAsyncioTestCase, main
from unittest.mock import patch

from coterie import AsyncCoterie, Coterie, CoterieError


class MockNode(ThreadingHTTPServer):
    """Responds to batches while it is `running`. It rejects the key "bad", and stores the others unless it is down."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.stored: list[str] = []
        self.is_down = False
        self.outcome = "not-applied"
        self.received, self.running = Semaphore(0), Event()
        self.running.set()
        Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_: Any, **__: Any) -> None:
        """Clients hang up at any time."""

    def run(self, key: str) -> dict[str, Any]:
        if self.is_down or key == "bad":
            return {"status": 503 if self.is_down else 400, "problem": {"outcome": self.outcome}}
        self.stored.append(key)
        return {"status": 204}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: MockNode

    def do_POST(self) -> None:
        lines = self.rfile.read(int(self.headers["Content-Length"])).splitlines()
        self.server.received.release()
        self.server.running.wait()
        body = "\n".join(json.dumps(self.server.run(json.loads(line)["key"])) for line in lines).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nCoterie-Cluster: c\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


class Shared:
    """Hides the base class from the test runner."""

    class Rules(IsolatedAsyncioTestCase):
        kind: Callable[..., Any]

        async def asyncSetUp(self) -> None:
            asyncio.get_running_loop().set_debug(False)
            self.node = MockNode()
            self.addCleanup(self.node.running.set)
            url, tls = f"http://127.0.0.1:{self.node.server_port}", ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            client = self.kind(url, tls=tls, timeout=600, attempts=1)
            self.addAsyncCleanup(self.call, client.close)
            self.maps, self.batch = client.maps("b"), client.batch()

        async def call(self, method: Callable[..., Any], **options: Any) -> Any:
            return await (method(**options) if self.kind is AsyncCoterie else asyncio.to_thread(method, **options))

        def add(self, *keys: object) -> list[Any]:
            return [self.batch.update(self.maps, str(key), increment={"n": 1}) for key in keys]

        async def start(self, method: Callable[..., Any]) -> asyncio.Task[Any]:
            """Returns once the node holds the call's request."""
            self.node.running.clear()
            task = asyncio.create_task(self.call(method))
            await asyncio.to_thread(self.node.received.acquire)
            return task

        async def test_a_flush_waits_for_earlier_calls_and_sends_what_was_added_meanwhile(self) -> None:
            for method in self.batch.flush, self.batch.send:
                self.node.stored, self.node.received = [], Semaphore(0)
                first = self.add("a")
                running = await self.start(method)
                second = self.add("b")
                with self.assertRaisesRegex(CoterieError, "^timeout"):
                    await self.call(self.batch.flush, timeout=0.01)
                self.assertEqual((second[0].pending, second[0].error), (True, None))
                waiting = asyncio.gather(*(self.call(self.batch.flush) for _ in range(3)))
                self.node.running.set()
                self.assertEqual((await running, sum(await waiting, [])), (first, second))
                self.assertEqual(self.node.stored, ["a", "b"])

        async def test_concurrent_additions_and_flushes_send_each_request_once(self) -> None:
            async def work(first: int) -> None:
                for key in range(first, first + 25):
                    await asyncio.to_thread(self.add, key)
                    await self.call(self.batch.flush)

            await asyncio.gather(*map(work, range(0, 100, 25)))
            self.assertEqual(sorted(map(int, self.node.stored)), list(range(100)))

        async def test_a_batch_keeps_no_finished_request(self) -> None:
            results = list(map(weakref.ref, self.add("a", "bad")))
            # Not in a thread of a pool, which refers to its last result for an unknown time.
            flush: Callable[[], Any] = self.batch.flush
            self.assertEqual(len(await flush() if self.kind is AsyncCoterie else flush()), 2)
            await self.call(self.batch.flush)  # Until then, the event loop may refer to the results.
            gc.collect()
            self.assertEqual([result() for result in results], [None, None])

        async def take_orders(self, method: Callable[..., Any], down: tuple[bool, ...]) -> int:
            for index, self.node.is_down in enumerate(down):
                self.add(*range(5 * index, 5 * index + 5))
                await self.call(method)
            return len(self.node.stored)

        async def test_no_order_is_lost_in_an_outage(self) -> None:
            for method in self.batch.flush, self.batch.send:
                self.node.stored = []
                self.assertEqual(await self.take_orders(method, (False, True, False)), 15)

        async def test_the_rejection_of_a_resend_names_the_first_failure(self) -> None:
            self.node.is_down, self.node.outcome = True, "unknown"
            (bad,) = self.add("bad")
            await self.call(self.batch.flush)
            self.node.is_down = False
            await self.call(self.batch.flush)
            self.assertRegex(str(bad.error), "^http-400: .*resent after http-503")

        async def test_a_write_with_an_unknown_outcome_fails_once_it_is_too_old(self) -> None:
            async def flush_at(minutes: int) -> None:
                with patch("coterie._request.time", lambda: 60 * minutes):
                    await self.call(self.batch.flush)

            self.node.is_down = True
            (old,) = self.add("old")
            await flush_at(0)
            self.node.outcome = "unknown"
            await flush_at(60)
            self.add("young")
            self.batch.update(self.maps, "flag", enable=["a"])
            await flush_at(69)
            self.assertTrue(old.pending)
            self.node.is_down = False
            await flush_at(70)
            self.assertEqual((old.error.code, old.error.may_have_applied, old.pending), ("id-expired", True, False))
            self.assertEqual(self.node.stored, ["young", "flag"])
            self.assertEqual(await self.call(self.batch.flush), [])


class Blocking(Shared.Rules):
    kind = Coterie

    def test_a_flush_in_a_signal_handler_does_not_wait_for_its_own_thread(self) -> None:
        def interrupt() -> None:
            self.node.received.acquire()
            signal.pthread_kill(caller, signal.SIGUSR1)

        caller = get_ident()
        signal.signal(signal.SIGUSR1, lambda *_: self.batch.flush())
        self.add("a")
        self.node.running.clear()
        Thread(target=interrupt).start()
        self.assertRaisesRegex(RuntimeError, "signal handler", self.batch.flush)


class Async(Shared.Rules):
    kind = AsyncCoterie


signal.alarm(180)  # ends a deadlock
main(warnings="ignore")
