"""Undeclared keys, `once` and kept expiries, with both kinds of I/O. NODES has the URLs of a cluster."""

import asyncio
import json
import os
from collections.abc import Awaitable, Callable
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from hashlib import sha256
from typing import Any
from unittest import IsolatedAsyncioTestCase, main
from unittest.mock import patch
from uuid import uuid4

from coterie import AccessError, AsyncCoterie, Bucket, Coterie, CoterieError, Transaction, UnavailableError
from coterie._blocking import run
from coterie._request import Request
from coterie._response import Response
from coterie._sender import resolved

URLS = os.environ["NODES"].split(",")
LATER = datetime(2099, 1, 31, 12, 0, 0, 123_000, UTC)
PAST = datetime(2020, 1, 1, tzinfo=UTC)
other = Coterie(*URLS, timeout=60)

Send = Callable[[Request], Awaitable[Response]]


def lost() -> CoterieError:
    return UnavailableError("unreachable", "the response was lost", 0, True)


class Shared:
    """Hides the base class from the test runner."""

    class Rules(IsolatedAsyncioTestCase):
        kind: Callable[..., Any]

        async def asyncSetUp(self) -> None:
            asyncio.get_running_loop().set_debug(False)
            self.name = str(uuid4())
            # The requests are counted, so none may fetch the ring.
            self.client = self.kind(*URLS, timeout=60, direct_routing=False)
            self.bank, self.rival = self.client.strong_bucket(self.name), other.strong_bucket(self.name)
            self.sent: list[Request] = []
            self.faults: dict[int, Callable[[Send, Request], Awaitable[Response]]] = {}
            send = self.client._transport.send

            async def intercept(request: Request) -> Response:
                self.sent.append(request)
                fault = self.faults.get(len(self.sent))
                response: Response = await (fault(send, request) if fault else send(request))
                return response

            self.enterContext(patch.object(self.client._transport, "send", intercept))

        async def asyncTearDown(self) -> None:
            await resolved(self.client.close())

        def fail_request(self, number: int, error: CoterieError, is_applied: bool = False) -> None:
            async def fault(send: Send, request: Request) -> Response:
                if is_applied:
                    await send(request)
                raise error

            self.faults[number] = fault

        def methods(self) -> str:
            return " ".join(request.method for request in self.sent)

        async def transact(self, body: Callable[[Transaction], Any], **options: Any) -> Any:
            blocking = self.kind is Coterie
            return await resolved(self.client.transact(lambda tx: run(body(tx)) if blocking else body(tx), **options))

        async def get(self, tx: Transaction, key: str) -> Any:
            return await resolved(tx.get(self.bank, key))

        async def add(self, tx: Transaction) -> int:
            tx.put(self.bank, "a", number := (await self.get(tx, "a") or 0) + 1)
            return number

        async def test_a_key_that_is_only_read_is_a_condition_and_written_keys_are_read_together(self) -> None:
            async def copy(tx: Transaction) -> Any:
                value = await self.get(tx, "a")
                if value is None:
                    self.rival.overwrite("a", 1)
                self.assertEqual(await self.get(tx, "a"), value)
                tx.put(self.bank, "b", [value])
                tx.delete(self.bank, "c")
                return [await self.get(tx, "b"), await self.get(tx, "c")]

            self.assertEqual(await self.transact(copy), [[1], None])
            self.assertEqual(self.methods(), "GET POST PUT GET POST PUT")
            self.assertEqual(self.rival.get("b").value, [1])

        async def test_no_outcome_of_an_inconsistent_view_reaches_the_caller(self) -> None:
            def move(tx: Transaction) -> None:
                tx.put(self.rival, "a", 1)
                tx.put(self.rival, "b", 1)

            for raises in False, True:
                self.rival.overwrite("a", 0), self.rival.overwrite("b", 0)

                async def compare(tx: Transaction) -> Any:
                    if not (first := await self.get(tx, "a")):
                        other.transact(move)
                    if first != (second := await self.get(tx, "b")) and raises:
                        raise AssertionError
                    return first, second

                self.assertEqual(await self.transact(compare), (1, 1))

        async def test_an_exception_is_raised_only_after_its_check(self) -> None:
            async def refuse(tx: Transaction) -> None:
                await self.add(tx), await self.get(tx, "b")
                raise KeyError

            self.fail_request(3, AccessError("forbidden", "", 403))
            for error in AccessError, KeyError:
                with self.assertRaises(error):
                    await self.transact(refuse)
            self.assertEqual(self.methods(), "GET GET POST GET GET POST")

        async def test_a_swallowed_failure_or_limit_prevents_the_commit(self) -> None:
            async def fill(tx: Transaction, count: int) -> None:
                try:
                    tx.put(self.bank, "b", 1)
                    await self.get(tx, "a")
                    for number in range(count - 2):
                        tx.put(self.bank, str(number), 1)
                except (CoterieError, ValueError):
                    pass

            self.fail_request(1, UnavailableError("unreachable", ""))
            with self.assertRaises(UnavailableError):
                await self.transact(lambda tx: fill(tx, 2))
            with self.assertRaisesRegex(ValueError, "128 keys"):
                await self.transact(lambda tx: fill(tx, 128), once=self.name)
            self.assertNotIn("PUT", self.methods())
            await self.transact(lambda tx: fill(tx, 128))
            self.assertEqual(len(json.loads(self.sent[-1].body)["keys"]), 128)  # type: ignore[arg-type]

        async def test_a_repeated_call_returns_the_first_result(self) -> None:
            once = f"{self.name} \n/ü😀" * 100

            async def refuse(tx: Transaction) -> None:
                raise KeyError

            with self.assertRaises(KeyError):
                await self.transact(refuse, once=once)
            self.assertEqual([await self.transact(body, once=once) for body in (self.add, refuse)], [1, 1])
            for key in "b", "c":
                first = await resolved(self.bank.update(key, lambda old: key, once=once, expires=timedelta(days=9)))
                self.assertEqual([self.rival.get(key), self.rival.update(key, self.fail, once=once)], [first] * 2)
            self.rival.overwrite("c", "later", expires=LATER)
            repeated = await resolved(self.bank.update("c", self.fail, once=once))
            self.assertEqual((repeated.value, repeated.version, repeated.expires_at), ("c", first.version, None))

        async def test_a_record_has_the_documented_key_and_the_chosen_lifetime(self) -> None:
            view = self.client.with_once(bucket=self.name, ttl=timedelta(days=7))
            await resolved(view.transact(lambda tx: None, once="ü"))
            await resolved(view.strong_bucket(self.name).update("é%\udcff", lambda old: 1, once="ü"))
            for text in b"transact\n", f"update\n{self.name}\n4\né%".encode() + b"\xff":
                record = self.rival.snapshot(sha256(text + "ü".encode()).hexdigest())[0]
                self.assertIsNotNone(record.version)
            assert record.expires_at
            self.assertEqual((record.expires_at - datetime.now(UTC) + timedelta(hours=12)).days, 7)
            self.assertRaisesRegex(ValueError, "one hour", self.client.with_once, ttl=3599)

        async def test_wrong_ids_and_results_fail_before_any_write(self) -> None:
            for result in (1,), {1: 2}, Decimal("1.5"), {1}:
                with self.assertRaises(TypeError):
                    await resolved(self.client.transact(lambda tx: result, once=self.name))
            for once in "", "\ud800", True:
                with self.assertRaisesRegex((TypeError, ValueError), "once"):
                    await self.transact(self.add, once=once)
            view = self.client.with_headers({"Coterie-Request-Id": "pay-1"})
            calls: list[Callable[[], Any]] = [
                lambda: self.client.bucket(self.name, max).update("a", str, once="x"),
                lambda: view.bucket(self.name, max).update("a", str),
                lambda: view.strong_bucket(self.name).update("a", str),
                lambda: view.transact(str),
                lambda: self.client.transact(lambda tx: tx.put(view.strong_bucket(self.name), "a", 1)),
            ]
            for call in calls:
                with self.assertRaisesRegex((TypeError, ValueError), "once"):
                    await resolved(call())
            self.assertNotIn("PUT", self.methods())

        async def test_each_read_of_a_key_returns_its_own_copy(self) -> None:
            self.rival.overwrite("a", [1])
            a, b = self.bank.key("a"), self.bank.key("b")

            def change_and_read(tx: Transaction) -> Any:
                (tx.get(a) or []).append(2)
                return tx.get(a)

            self.assertEqual(await resolved(self.client.transact([a, b], change_and_read)), [1])

        async def test_once_holds_through_a_lost_race_and_unknown_outcomes(self) -> None:
            async def race(send: Send, request: Request) -> Response:
                self.rival.overwrite("a", 10)
                return await send(request)

            self.faults[3] = race
            self.fail_request(6, lost())
            self.fail_request(9, lost(), is_applied=True)
            self.assertEqual(await self.transact(self.add, once=self.name), 11)
            self.assertEqual(self.methods(), "GET GET PUT " * 3 + "GET")
            self.assertEqual(self.rival.get("a").value, 11)

        async def test_an_unknown_outcome_marks_every_later_failure(self) -> None:
            async def refuse_later(tx: Transaction) -> None:
                if "PUT" in self.methods():
                    raise KeyError

            self.fail_request(2, lost())
            for is_thrown in True, False:
                with self.assertRaises(CoterieError) as caught:
                    await self.transact(refuse_later, once=self.name)
                self.assertTrue(caught.exception.may_have_applied)
                self.assertEqual(isinstance(caught.exception.__cause__, KeyError), is_thrown)
                self.sent.clear()
                self.fail_request(3, AccessError("forbidden", "", 403))

        async def test_once_gives_up_after_its_time(self) -> None:
            self.fail_request(2, lost())
            with patch("coterie._attempts.RESTART_SECONDS", 0), self.assertRaises(UnavailableError) as caught:
                await resolved(self.client.transact(str, once=self.name))
            self.assertEqual((self.methods(), caught.exception.may_have_applied), ("GET PUT", True))

        async def test_an_expiry_or_its_lack_is_kept(self) -> None:
            other.update_properties(self.name, {"ttl": "1h"})
            plain = self.client.bucket(self.name, max)
            rival: Bucket[Any] = other.bucket(self.name, max)
            changes: list[tuple[Any, Callable[[str], Any]]] = [
                (rival, lambda key: plain.update(key, str)),
                (self.rival, lambda key: self.bank.update(key, str)),
                (self.rival, lambda key: self.bank.update(key, str, once=self.name)),
                (self.rival, lambda key: self.client.transact(lambda tx: tx.put(self.bank, key, 1))),
            ]
            for number, (bucket, change) in enumerate(changes):
                for expires in LATER, "never":
                    bucket.overwrite(key := f"{number}{expires}", 0, expires=expires)
                    await resolved(change(key))
                    self.assertEqual(bucket.get(key).expires_at or "never", expires)
                await resolved(change(f"{number}new"))
                self.assertLess(bucket.get(f"{number}new").expires_at, LATER)
            for expiry in LATER, None:
                rival.add("siblings", "1", expires=timedelta(days=1))
                rival.add("siblings", "2", expires=expiry or "never")
                self.assertEqual((await resolved(plain.update("siblings", str))).expires_at, expiry)

        async def test_an_expiry_may_change_during_an_update(self) -> None:
            ordinary = self.client.bucket(self.name, max), other.bucket(self.name, max)
            for bucket, rival in ordinary, (self.bank, self.rival):
                for time in LATER, PAST:
                    rival.overwrite("a", 1, expires=timedelta(hours=1))
                    touches = [time]

                    def change(old: Any) -> Any:
                        if touches:
                            rival.touch("a", touches.pop())
                        return (old or 0) + 1

                    await resolved(bucket.update("a", change))
                    if time == LATER:
                        self.assertEqual((rival.get("a").value, rival.get("a").expires_at), (2, LATER))

        async def test_an_id_that_is_none_is_an_error(self) -> None:
            maps, batch = self.client.maps(self.name), self.client.batch()
            calls: list[Callable[[], object]] = [
                lambda: self.bank.update("k", lambda old: 1, once=None),
                lambda: self.client.transact(lambda tx: None, once=None),
                lambda: self.client.transact(lambda tx: None, once="id", request=None),
                lambda: maps.update("k", increment={"n": 1}, once=None),
                lambda: batch.update(maps, "k", increment={"n": 1}, once=None),
            ]
            for call in calls:
                with self.assertRaisesRegex(TypeError, "(once|request) is None"):
                    await resolved(call())
            with self.assertRaisesRegex(ValueError, "once is missing"):
                await resolved(self.client.transact(lambda tx: None, request="pay"))
            self.assertEqual(self.sent, [])

        async def test_the_headers_of_a_bucket_act_or_fail_the_call(self) -> None:
            first, second = (self.bank.with_headers({"X-Tenant": name}) for name in "ab")
            await resolved(self.client.transact(lambda tx: tx.put(first, "k", 1)))
            self.assertEqual(self.sent[-1].headers["X-Tenant"], "a")

            def swallow(tx: Transaction) -> None:
                tx.put(first, "k", 2)
                with suppress(ValueError):
                    tx.put(second, "other", 2)

            with self.assertRaisesRegex(ValueError, "different values of X-Tenant"):
                await resolved(self.client.transact(swallow))
            with self.assertRaisesRegex(ValueError, "another client"):
                await resolved(self.client.transact(lambda tx: tx.put(self.rival, "k", 3)))
            with self.assertRaisesRegex(ValueError, "different values of X-Tenant"):
                ordinary = self.client.bucket(self.name).with_headers({"X-Tenant": "a"})
                self.client.with_headers({"X-Tenant": "b"}).batch().add(ordinary, "k", 1)
            self.assertEqual(self.rival.get("k").value, 1)


class Blocking(Shared.Rules):
    kind = Coterie


class Asyncio(Shared.Rules):
    kind = AsyncCoterie

    async def test_concurrent_reads_of_a_key_see_one_version(self) -> None:
        is_read = asyncio.Event()

        async def late(send: Send, request: Request) -> Response:
            await is_read.wait()
            self.rival.overwrite("a", 1)
            return await send(request)

        async def read(tx: Transaction) -> Any:
            value = await self.get(tx, "a")
            is_read.set()
            return value

        async def both(tx: Transaction) -> None:
            first, second = await asyncio.gather(read(tx), read(tx))
            seen.append(first == second)

        seen: list[bool] = []
        self.faults[2] = late
        await self.transact(both)
        self.assertEqual(seen, [True, True])

    async def test_a_function_that_leaves_a_read_behind_writes_nothing(self) -> None:
        async def lower(tx: Transaction) -> None:
            tx.put(self.bank, "tea", (await tx.get(self.bank, "tea") or 0) - 1)

        left: list[Any] = []
        starts: list[Callable[[Transaction], Any]] = [
            lambda tx: tx.get(self.bank, "tea"),
            lambda tx: asyncio.create_task(lower(tx)),
        ]
        for start in starts:

            def order(tx: Transaction) -> None:
                left.append(start(tx))
                tx.put(self.bank, "order", 1)

            with self.assertRaisesRegex(RuntimeError, "must wait for all its reads"):
                await self.client.transact(order)
        await asyncio.gather(*left, return_exceptions=True)
        self.assertEqual([self.rival.get(key).value for key in ("order", "tea")], [None, None])


main()
