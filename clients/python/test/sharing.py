"""Tests the asyncio client's shared requests against mock nodes on the same event loop."""

import asyncio
import gc
import json
import signal
from collections.abc import Coroutine
from contextlib import suppress
from contextvars import ContextVar
from datetime import timedelta
from typing import Any
from unittest import IsolatedAsyncioTestCase, TestCase, main
from unittest.mock import patch

import anyio

from coterie import BYTES, AsyncCoterie, CoterieError, Options, _aiohttp, _frames, _sharing
from coterie._asyncio import MAX_UNSHARED
from coterie._connections import Exchange
from coterie._frames import MULTIPLEX, Results

TIMEOUT = 600  # longer than the alarm, so no test can pass by waiting for it
CALLER = ContextVar("caller", default="")
NODE = {"Coterie-Cluster": "c", "Coterie-Coordinator": "n"}
SHARED = NODE | {"Content-Type": MULTIPLEX}


def result(index: int, status: int = 200, body: bytes = b"", **headers: str) -> bytes:
    fields = {name.replace("_", "-"): value for name, value in headers.items()}
    return json.dumps([{"index": index, "status": status, "length": len(body), **fields}]).encode() + b"\n" + body


class Received:
    """A request, to which the test responds."""

    def __init__(self, head: str, writer: asyncio.StreamWriter) -> None:
        first, *lines = head.strip().split("\r\n")
        self.method, self.path, _ = first.split()
        self.headers = {name.lower(): value for name, value in (line.split(": ", 1) for line in lines)}
        self.writer = writer
        self.body = b""
        self.hung_up = asyncio.Event()

    def entries(self) -> Any:
        return json.loads(self.body.partition(b"\n")[0])

    def keys(self) -> str:
        """In brackets if they share the request."""
        if self.path.endswith("/v1/batch"):
            return "[" + " ".join(entry["path"].rpartition("/")[2] for entry in self.entries()) + "]"
        return self.path.rpartition("/")[2]

    def begin(self, status: int = 200, headers: dict[str, str] = SHARED) -> "Received":
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        self.writer.write(f"HTTP/1.1 {status} X\r\nTransfer-Encoding: chunked\r\n{lines}\r\n".encode())
        return self

    def send(self, *chunks: bytes) -> None:
        """An empty chunk ends the response."""
        self.writer.write(b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks))

    def succeed(self) -> None:
        if self.path.endswith("/v1/batch"):
            self.begin().send(*(result(index, body=b"1") for index in range(len(self.entries()))), b"")
        else:
            self.begin(200, NODE).send(b"1", b"")


class MockNode:
    async def start(self) -> "MockNode":
        self.requests: asyncio.Queue[Received] = asyncio.Queue()
        self.connections: dict[Any, asyncio.StreamWriter] = {}  # by their tasks
        self.server = await asyncio.start_server(self.serve, "127.0.0.1", 0)
        self.url = f"http://127.0.0.1:{self.server.sockets[0].getsockname()[1]}"
        return self

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections[asyncio.current_task()], request = writer, None
        with suppress(OSError, EOFError, asyncio.CancelledError):
            while True:
                request = Received((await reader.readuntil(b"\r\n\r\n")).decode(), writer)
                request.body = await reader.readexactly(int(request.headers.get("content-length", 0)))
                if request.path == "/health/ready":
                    request.begin(200, NODE | {"Coterie-Region": "home"}).send(b"")
                else:
                    self.requests.put_nowait(request)
        writer.close()
        if request:
            request.hung_up.set()


def start(*calls: Coroutine[Any, Any, Any]) -> list[asyncio.Task[Any]]:
    return [asyncio.create_task(call) for call in calls]


class Sharing(IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        self.enterContext(self.assertNoLogs("asyncio", "ERROR"))
        self.addCleanup(gc.collect)  # reports the exceptions that nobody has retrieved
        self.enterContext(patch("coterie._asyncio.MAX_UNSHARED", 0))
        self.hedge_delay = self.enterContext(patch("coterie._nodes.HedgeBudget.delay", return_value=TIMEOUT))
        self.node = await self.new_node()
        self.connect()

    async def new_node(self) -> MockNode:
        node = await MockNode().start()
        self.addCleanup(node.server.close)
        return node

    def connect(self, *urls: str, **settings: Any) -> None:
        defaults: dict[str, Any] = {"timeout": TIMEOUT, "attempts": 1, "direct_routing": False, "token": "t"}
        self.client = AsyncCoterie(*urls or [self.node.url], **defaults | settings)
        self.addAsyncCleanup(self.client.close)
        self.bucket: Any = self.client.bucket("b")

    def gets(self, keys: str = "ab") -> list[asyncio.Task[Any]]:
        return start(*map(self.bucket.get, keys))

    def get_and_put(self) -> list[asyncio.Task[Any]]:
        return start(self.bucket.get("a"), self.bucket.overwrite("b", 1))

    async def receive(self, keys: str = "[a b]") -> Received:
        request = await self.node.requests.get()
        self.assertEqual(request.keys(), keys)
        return request

    async def serve(self, calls: list[asyncio.Task[Any]], *expected: str) -> list[Received]:
        """The calls must succeed with these requests, in any order."""
        requests: list[Received] = []
        while len(" ".join(map(Received.keys, requests)).split()) < len(" ".join(expected).split()):
            requests.append(await self.node.requests.get())
            requests[-1].succeed()
        self.assertCountEqual([each.keys() for each in requests], expected)
        await asyncio.gather(*calls)
        self.assertTrue(self.node.requests.empty())
        return requests

    async def fails(self, call: asyncio.Task[Any], code: str, may_have_applied: bool) -> None:
        with self.assertRaises(CoterieError) as caught:
            await call
        self.assertEqual((caught.exception.code, caught.exception.may_have_applied), (code, may_have_applied))

    async def is_cancelled(self, call: asyncio.Task[Any], may_have_applied: bool) -> None:
        with self.assertRaises(asyncio.CancelledError) as caught:
            await call
        self.assertEqual(hasattr(caught.exception, "__notes__"), may_have_applied)

    def hold_connections(self) -> tuple[asyncio.Event, asyncio.Event]:
        """The first event is set once a request is connecting, and the second lets it continue."""
        is_connecting, may_connect, connect = asyncio.Event(), asyncio.Event(), _aiohttp._Connector.connect

        async def held(*arguments: Any, **options: Any) -> Any:
            is_connecting.set()
            await may_connect.wait()
            return await connect(*arguments, **options)

        self.enterContext(patch.object(_aiohttp._Connector, "connect", held))
        return is_connecting, may_connect

    async def hold_groups(self) -> tuple[list[asyncio.Task[Any]], Received]:
        """Further groups stay open until this request ends."""
        self.enterContext(patch("coterie._sharing.MAX_DELAY", TIMEOUT))
        return self.gets("xy"), await self.receive("[x y]")

    async def test_a_few_calls_go_alone_and_further_ones_share(self) -> None:
        with patch("coterie._asyncio.MAX_UNSHARED", MAX_UNSHARED):
            for _ in range(2):
                await self.serve(self.gets("abcdefg"), "a", "b", "c", "d", "[e f g]")

    async def test_a_group_of_one_is_a_plain_request(self) -> None:
        await self.serve(self.gets("a"), "a")

    async def test_sharing_can_be_turned_off(self) -> None:
        self.connect(share_requests=False)
        await self.serve(self.gets(), "a", "b")

    async def test_an_entry_has_the_headers_and_the_body_of_its_call(self) -> None:
        self.connect(self.node.url + "/prefix")
        put = self.bucket.add("a/é", "\n", expires=timedelta(seconds=1))
        calls = start(put, self.bucket.delete("b"), self.client.maps("m").get("c"), self.bucket.add("d", 7))
        request = await self.receive("[a%2F%C3%A9 b c d]")
        self.assertEqual((request.method, request.path), ("POST", "/prefix/v1/batch"))
        self.assertEqual((request.headers["authorization"], request.headers["content-type"]), ("Bearer t", MULTIPLEX))
        self.assertEqual([name for name in request.headers if name.startswith("coterie")], [])
        first, second, third, _ = request.entries()
        self.assertNotEqual(first.pop("coterie-attempt"), second.pop("coterie-attempt"))
        fields = {"content-type": "application/json", "coterie-ttl": "1000ms", "coterie-overwrite": "false"}
        self.assertEqual(first, {"method": "PUT", "path": "/v1/kv/b/a%2F%C3%A9", "length": 4, **fields})
        self.assertEqual(second, {"method": "DELETE", "path": "/v1/kv/b/b", "coterie-overwrite": "true"})
        self.assertEqual(third, {"method": "GET", "path": "/v1/kv/m/c"})
        self.assertEqual(request.body.partition(b"\n")[2], b'"\\n"7')
        partial = result(1, 204, coterie_partial_read="only-fallbacks")
        request.begin().send(result(0, 204, coterie_context="v"), partial, result(2, 404), result(3, 409), b"")
        self.assertEqual((await calls[0]).version, "v")
        await self.fails(calls[1], "partial", True)
        self.assertIsNone((await calls[2]).value)
        await self.fails(calls[3], "http-409", False)

    async def test_only_calls_with_equal_headers_share(self) -> None:
        views: Any = self.client.bucket("b", options=Options(r=1)), self.bucket.with_headers({"Authorization": "other"})
        calls = self.gets() + start(*(view.get(key) for view, keys in zip(views, ["cd", "ef"]) for key in keys))
        requests = await self.serve(calls, "[a b]", "[c d]", "[e f]")
        headers = {each.keys(): (each.headers["authorization"], each.headers.get("coterie-r")) for each in requests}
        self.assertEqual(headers, {"[a b]": ("Bearer t", None), "[c d]": ("Bearer t", "1"), "[e f]": ("other", None)})

    async def test_what_an_entry_cannot_express_goes_alone(self) -> None:
        for name in "Accept", "Coterie-Explain", "Range", "If-None-Match", "Coterie-Fence", "Coterie-Ttl":
            await self.serve(start(*map(self.bucket.with_headers({name: "1"}).get, "ab")), "a", "b")
        await self.serve(start(*map(self.client.strong_bucket("b").get, "ab")), "a", "b")
        await self.serve(start(*(self.client.send("GET", "/v1/kv/b/" + key) for key in "ab")), "a", "b")

    async def test_a_request_has_limits(self) -> None:
        with patch("coterie._sharing.MAX_ENTRIES", 3):
            await self.serve(self.gets("abcde"), "[a b c]", "[d e]")
        bucket, value = self.client.bucket("b", codec=BYTES), bytes(_sharing.MAX_BODY_BYTES)
        writes = start(bucket.add("z", value + b"!"), *(bucket.add(key, value) for key in "abcde"))
        await self.serve(writes, "z", "[a b c]", "[d e]")

    async def test_a_slow_key_holds_neither_its_group_nor_the_next(self) -> None:
        slow, fast = self.gets()
        (request := await self.receive()).begin().send(result(1, body=b"2"))
        self.assertEqual((await fast).value, 2)
        await self.serve(self.gets("cd"), "[c d]")
        request.send(result(0, body=b"3"), b"")
        self.assertEqual((await slow).value, 3)

    async def test_the_end_of_a_request_sends_the_waiting_calls_on_its_connection(self) -> None:
        calls, first = await self.hold_groups()
        for key in "ab":
            calls += self.gets(key)
            for _ in range(5):
                await asyncio.sleep(0)
        first.begin().send(result(0, body=b"1"), result(1, body=b"1"))
        await asyncio.gather(*calls[:2])
        first.send(b"")
        await self.serve(calls, "[a b]")
        self.assertEqual(len(self.node.connections), 1)

    async def test_a_response_must_end_after_its_last_result(self) -> None:
        for rest, wait in (b"", 0), (b"1\r\n[\r\n", TIMEOUT):
            with patch("coterie._sharing.END_WAIT", wait):
                calls = self.gets()
                (request := await self.receive()).begin().send(result(0, 404), result(1, 404))
                await asyncio.gather(*calls)
                request.writer.write(rest)
                await request.hung_up.wait()

    async def test_cancelling_the_first_caller_spares_the_others(self) -> None:
        calls = start(self.bucket.add("a", 1), self.bucket.get("b"))
        request = await self.receive()
        calls[0].cancel()
        await self.is_cancelled(calls[0], True)
        request.succeed()
        self.assertEqual((await calls[1]).value, 1)

    async def test_cancelling_the_first_callers_scope_spares_the_others(self) -> None:
        scope = anyio.CancelScope()

        async def first() -> None:
            with scope:
                await self.bucket.get("a")

        calls = start(first(), self.bucket.get("b"))
        request = await self.receive()
        scope.cancel()
        await calls[0]
        request.succeed()
        self.assertEqual((await calls[1]).value, 1)

    async def test_a_call_that_ends_in_an_open_group_is_not_sent(self) -> None:
        calls, first = await self.hold_groups()
        cancelled, late = start(self.bucket.add("c", 1), self.bucket.add("d", 1, timeout=0.05))
        calls += self.gets()
        await self.fails(late, "timeout", False)
        cancelled.cancel()
        await self.is_cancelled(cancelled, False)
        first.succeed()
        await self.serve(calls, "[a b]")

    async def test_a_call_that_ends_while_its_group_connects_is_not_sent(self) -> None:
        is_connecting, may_connect = self.hold_connections()
        [cancelled], calls = start(self.bucket.add("c", 1)), self.gets()
        await is_connecting.wait()
        cancelled.cancel()
        may_connect.set()
        await self.is_cancelled(cancelled, False)
        await self.serve(calls, "[a b]")
        self.assertEqual(len(self.node.connections), 1)

    async def test_a_timeout_ends_only_its_own_call(self) -> None:
        patient, late = start(self.bucket.get("a"), self.bucket.add("b", 1, timeout=0.5))
        request = await self.receive()
        await self.fails(late, "timeout", True)
        request.succeed()
        self.assertEqual((await patient).value, 1)

    async def test_a_request_is_closed_once_nobody_listens(self) -> None:
        calls, request = self.gets(), await self.receive()
        for call in calls:
            call.cancel()
        await request.hung_up.wait()
        calls, request = self.gets(), await self.receive()
        calls[0].cancel()
        await self.is_cancelled(calls[0], False)
        request.begin().send(result(1, 404))
        await calls[1]
        await request.hung_up.wait()

    async def test_a_slow_read_is_hedged(self) -> None:
        self.connect(self.node.url, (other := await self.new_node()).url, attempts=2)
        state = self.client._transport.state()
        for node in state.nodes._nodes:
            await state.io.wait([node.probe()], TIMEOUT)
        self.hedge_delay.return_value = 0.5
        with patch.object(self.client._transport, "turns", iter(int, None)):
            calls, request = self.gets(), await self.receive()
        for _ in calls:
            (await other.requests.get()).succeed()
        await asyncio.gather(*calls)
        await request.hung_up.wait()

    async def test_a_large_key_is_read_alone_in_the_same_attempt(self) -> None:
        for self.hedge_delay.return_value in TIMEOUT, 0:
            calls = self.gets()
            (await self.receive()).begin().send(result(0, 303), result(1, 404), b"")
            await self.serve(calls, "a")

    async def test_mostly_large_keys_pause_the_sharing_of_reads(self) -> None:
        for pause, expected in (0, ["[a b c d]"]), (TIMEOUT, ["a", "b", "[c d]"]):
            with patch("coterie._sharing.LARGE_KEYS_PAUSE", pause):
                calls = self.gets()
                (await self.receive()).begin().send(result(0, 303), result(1, 303), b"")
                await self.serve(calls, "a", "b")
                await self.serve(self.gets() + start(*map(self.bucket.delete, "cd")), *expected)

    async def test_an_outer_error_is_that_of_each_call(self) -> None:
        for status, may_have_applied in (401, False), (429, False), (500, True), (502, True):
            get, put = self.get_and_put()
            (await self.receive()).begin(status, NODE).send(b'{"type":"urn:coterie:problem:some"}', b"")
            await self.fails(get, "some", False)
            await self.fails(put, "some", may_have_applied)

    async def test_calls_go_alone_behind_a_gateway_that_rejects_the_route(self) -> None:
        for status in 307, 400, 401, 403, 404, 405, 413, 415, 501:
            self.connect()
            calls = self.get_and_put()
            (await self.receive()).begin(status, {}).send(b"")
            await self.serve(calls, "a", "b")
            await self.serve(self.gets(), "a", "b")

    async def test_sharing_resumes_after_a_rejection(self) -> None:
        with patch("coterie._sharing.REFUSAL_PAUSE", 0):
            calls = self.gets()
            (await self.receive()).begin(405, {}).send(b"")
            await self.serve(calls, "a", "b")
            await self.serve(self.gets(), "[a b]")

    async def test_only_the_cluster_acknowledges_a_write(self) -> None:
        for headers in {"Content-Type": MULTIPLEX}, NODE | {"Content-Type": "text/html"}:
            self.connect()
            get, put = self.get_and_put()
            (await self.receive()).begin(200, headers).send(result(0, 404), result(1, 204), b"")
            await self.fails(put, "unreachable", True)
            await self.serve([get], "a")

    def route_to(self, *replicas: list[MockNode]) -> None:
        """Gives the client a ring with these partitions, whose nodes it has discovered and probed."""
        self.connect(direct_routing=True)
        router: Any = self.client._transport.state().router
        nodes = {mock: router._node("c", mock.url.removeprefix("http://")) for each in replicas for mock in each}
        for node in nodes.values():
            node.identified = True
        router._replicas = [[nodes[mock] for mock in each] for each in replicas]
        self.enterContext(patch("coterie._routing.partition_of", lambda target, _: "ab".index(target[-1])))

    async def test_an_unconfirmed_address_gets_no_shared_request(self) -> None:
        self.route_to([stranger := await self.new_node()], [stranger])
        self.client._transport.attempts = 0  # A discovered node adds one.
        calls = self.get_and_put()
        confirmation = await stranger.requests.get()
        self.assertEqual((confirmation.path, confirmation.headers.get("authorization")), ("/health/live", None))
        confirmation.begin(200, {"Coterie-Cluster": "other"}).send(b"")
        for call in calls:
            await self.fails(call, "unreachable", False)
        self.assertTrue(stranger.requests.empty())

    async def test_a_read_joins_the_group_of_another_replica_but_not_of_another_node(self) -> None:
        other = await self.new_node()
        self.route_to([self.node, other], [other, self.node])
        await self.serve(self.gets(), "[a b]")
        for replicas, call in ([other], "get"), ([other, self.node], "delete"):
            self.route_to([self.node], replicas)
            calls = start(self.bucket.get("a"), getattr(self.bucket, call)("b"))
            for _ in "confirmation", "request":
                (await other.requests.get()).succeed()
            await self.serve(calls, "a")

    async def test_a_replica_without_room_attracts_no_reads(self) -> None:
        other = await self.new_node()
        with patch("coterie._asyncio.MAX_IDLE_PER_NODE", 1):
            self.route_to([self.node, other], [other, self.node])
            calls = self.gets()
            for _ in "confirmation", "request":
                (await other.requests.get()).succeed()
        await self.serve(calls, "a")

    async def test_a_write_without_a_result_has_an_unknown_outcome(self) -> None:
        for rest in b"", result(0, 204), result(2, 204), b"[}\n", result(1, 200, b"12")[:-1], None:
            get, put = self.get_and_put()
            (request := await self.receive()).begin().send(result(0, 404))
            await get
            request.writer.close() if rest is None else request.send(*filter(None, [rest]), b"")
            await self.fails(put, "unreachable", True)

    async def test_a_write_that_could_not_connect_was_not_sent(self) -> None:
        with patch.object(_aiohttp._Connector, "connect", side_effect=ConnectionRefusedError):
            for call in self.get_and_put():
                await self.fails(call, "unreachable", False)

    async def test_a_resent_write_has_its_next_tag(self) -> None:
        self.connect(attempts=2)
        calls, request = self.get_and_put(), await self.receive()
        request.begin().send(result(0, 404), b"")
        [resend] = await self.serve(calls, "b")
        self.assertRegex(resend.headers["coterie-attempt"], "^" + request.entries()[1]["coterie-attempt"][:-1] + "2;")

    async def test_only_a_request_of_its_own_has_a_callers_context(self) -> None:
        seen, perform = [], _aiohttp.Session.perform

        async def record(session: _aiohttp.Session, exchange: Exchange, *read: Any) -> None:
            seen.append((exchange.target, CALLER.get()))
            await perform(session, exchange, *read)

        async def get(key: str) -> None:
            CALLER.set(key)
            await self.bucket.get(key)

        with patch.object(_aiohttp.Session, "perform", record):
            calls = start(get("a"), get("b"))
            (await self.receive()).begin().send(result(0, 404), result(1, 303), b"")
            await self.serve(calls, "b")
        self.assertEqual(seen, [("/v1/batch", ""), ("/v1/kv/b/b", "b")])

    async def test_closing_at_any_turn_ends_the_calls_and_leaves_no_task(self) -> None:
        self.hedge_delay.return_value = 0.05  # A plain request whose task never starts wakes its caller only then.
        for turns in range(1, 12):
            for keys in "a", "ab":
                self.connect(attempts=2)
                calls = self.gets(keys)
                for _ in range(turns):
                    await asyncio.sleep(0)
                await self.client.close()
                others = asyncio.all_tasks() - {*calls, asyncio.current_task()}
                self.assertEqual([task for task in others if "coterie/_" in repr(task.get_stack())], [])
                for call in calls:
                    await self.fails(call, "closed", False)

    async def test_closing_tells_which_writes_were_sent(self) -> None:
        self.connect(attempts=2)
        self.enterContext(patch("coterie._sharing.MAX_DELAY", TIMEOUT))
        sent, request = start(*map(self.bucket.delete, "ab")), await self.receive()
        unsent = start(*map(self.bucket.delete, "cd"))
        await asyncio.sleep(0)
        await self.client.close()
        for call in sent + unsent:
            await self.fails(call, "closed", call in sent)
        await request.hung_up.wait()
        self.assertEqual(asyncio.all_tasks() - self.node.connections.keys(), {asyncio.current_task()})


class Frames(TestCase):
    def test_a_response_may_arrive_in_pieces_of_any_size(self) -> None:
        first = b'[{"index":2,"status":200,"length":3,"content-type":"a/b"},{"index":0,"status":204}]\n[\n]'
        data = first + result(1, 404, b"{}")
        for size in range(1, len(data) + 1):
            results = Results(3, SHARED)
            found = [each for at in range(0, len(data), size) for each in results.feed(data[at : at + size])]
            self.assertEqual(
                [(index, each.status_code, each.content, each.headers.get("Content-Type")) for index, each in found],
                [(2, 200, b"[\n]", "a/b"), (0, 204, b"", None), (1, 404, b"{}", None)],
            )
            self.assertEqual({each.headers["Coterie-Cluster"] for _, each in found}, {"c"})

    def test_a_malformed_frame_is_a_broken_connection(self) -> None:
        valid = {"index": 0, "status": 200}
        changes: list[dict[str, Any]] = [{"index": -1}, {"index": "0"}, {"index": False}, {"status": 0}]
        changes += [{"length": -1}, {"length": 0.5}, {"length": _frames.MAX_RESULT_BYTES + 1}]
        frames: list[Any] = [[], valid, [1], [[]], [{}], [valid, valid], *([valid | change] for change in changes)]
        lines = [b"\xff\n", b"[" * 100_000 + b"\n", b" " * _frames.MAX_LINE_BYTES]
        for data in lines + [json.dumps(frame).encode() + b"\n" for frame in frames]:
            with self.assertRaises(ConnectionError, msg=data[:80]):
                list(Results(1, {}).feed(data))


signal.alarm(180)  # ends a deadlock
main()
