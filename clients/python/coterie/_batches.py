"""Collects the requests of a batch."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from concurrent.futures import Future, wait
from copy import copy
from threading import RLock, get_ident
from time import monotonic
from typing import Any, TypeVar

from ._arguments import Duration, Expiry, expiry_fields, require
from ._batch_sender import BatchResult, Item, flush_batch
from ._blocking import run
from ._blocking_buckets import Bucket, Keys, MapBucket
from ._buckets import AsyncBucket, valid_seen
from ._documents import Document
from ._errors import UnavailableError
from ._keys import AsyncKeys
from ._maps import AsyncMapBucket, MapUpdate
from ._sender import Sender
from ._values import JSON, MapValue, Versioned

T = TypeVar("T")

ADDITIVE_FIELDS = {"id", "increment", "add", "enable"}


class _Call(Future[None]):
    """The end of a flush, which threads and tasks can both wait for."""

    def __init__(self) -> None:
        super().__init__()
        self.thread = get_ident()


Wait = Callable[[_Call, float | None], Awaitable[None]]


class _Requests:
    def __init__(self, sender: Sender) -> None:
        self._sender = sender
        self._lock = RLock()  # never held during an await; reentrant for a signal handler
        # What was added since the last flush, or was left by it.
        self._items: list[Item] = []
        self._results: list[BatchResult[Any]] = []
        self._running: _Call | None = None

    def get(self, bucket: Keys[T] | AsyncKeys[T], key: str) -> BatchResult[T]:
        """Adds a read of an ordinary key or a map."""
        return self._append(bucket, "get", key, {})

    def put(
        self, bucket: Bucket[T] | AsyncBucket[T], seen: Versioned[T], value: T, *, expires: Expiry | None = None
    ) -> BatchResult[T]:
        """Adds a write that replaces what `seen` saw."""
        return self._put(bucket, valid_seen(seen).key, value, expires, {"context": seen.version}, seen)

    def add(
        self, bucket: Bucket[T] | AsyncBucket[T], key: str, value: T, *, expires: Expiry | None = None
    ) -> BatchResult[T]:
        """Adds a write of a sibling."""
        return self._put(bucket, key, value, expires, {})

    def overwrite(
        self, bucket: Bucket[T] | AsyncBucket[T], key: str, value: T, *, expires: Expiry | None = None
    ) -> BatchResult[T]:
        """Adds a write that replaces whatever the key holds."""
        return self._put(bucket, key, value, expires, {"overwrite": True})

    def delete(self, bucket: Keys[T] | AsyncKeys[T], key: str | Versioned[T]) -> BatchResult[T]:
        """Adds a delete of a key, or only of what a `Versioned` saw."""
        if not isinstance(key, Versioned):
            return self._append(bucket, "delete", key, {"overwrite": True})
        # Without a context, it would also remove values written after the read.
        return self._append(bucket, "delete", key.key, {"context": key.version} if key.version else None)

    def update(
        self,
        bucket: MapBucket | AsyncMapBucket,
        key: str,
        *,
        increment: Mapping[str, int] | None = None,
        add: Mapping[str, list[str]] | None = None,
        remove: Mapping[str, list[str]] | None = None,
        assign: Mapping[str, Any] | None = None,
        enable: list[str] | None = None,
        disable: list[str] | None = None,
        clear: list[str] | None = None,
        once: bool | str = False,
        seen: Versioned[MapValue] | None = None,
        expires: Expiry | None = None,
    ) -> BatchResult[MapValue]:
        """Adds an update of a map. Its result has no value."""
        require("the bucket", bucket, (MapBucket, AsyncMapBucket), "the result of maps()")
        removals = dict(remove=remove, disable=disable, clear=clear)
        if once is False:
            once = (bucket._async if isinstance(bucket, MapBucket) else bucket)._sender.may_resend
        update = MapUpdate(once, seen, expires, increment=increment, add=add, assign=assign, enable=enable, **removals)
        fields = update.changes | {"id": update.id or None, "context": update.context} | expiry_fields(expires)
        return self._append(bucket, "update", key, fields if update.changes else None)

    def _put(
        self,
        bucket: Bucket[T] | AsyncBucket[T],
        key: str,
        value: T,
        expires: Expiry | None,
        fields: Document,
        seen: Versioned[T] | None = None,
    ) -> BatchResult[T]:
        require("the bucket", bucket, (Bucket, AsyncBucket), "the result of bucket()")
        source = bucket._async if isinstance(bucket, Bucket) else bucket
        return self._append(source, "put", key, fields | source._value_fields(key, value, expires, seen), value)

    def _append(
        self, bucket: Keys[T] | AsyncKeys[T], op: str, key: str, fields: Document | None, value: T | None = None
    ) -> BatchResult[T]:
        """Without `fields`, there is nothing to send."""
        ordinary = (Bucket, MapBucket, AsyncBucket, AsyncMapBucket)
        require("the bucket", bucket, ordinary, "the result of bucket() or maps()")
        source = bucket._async if isinstance(bucket, Keys) else bucket
        self._sender.including(source._sender)  # Conflicting options fail now, and not halfway through a flush.
        result: BatchResult[T] = BatchResult(key)
        if fields is None:
            result._entry = Versioned(key)
            with self._lock:
                self._results.append(result)
            return result
        given = {name: field for name, field in fields.items() if field is not None}
        line = JSON.encode({"op": op} | source._key_fields(key) | given) + b"\n"
        is_additive = op == "update" and ADDITIVE_FIELDS.issuperset(given)
        result.pending = True
        with self._lock:
            self._items.append(
                Item(source, result, line, value, given.get("contentType", ""), op == "get", is_additive)
            )
            self._results.append(result)
        return result

    async def _flush(self, timeout: Duration | None, wait_for: Wait, or_fail: bool) -> list[BatchResult[Any]]:
        sender, call = self._sender.within(timeout), _Call()
        while True:
            with self._lock:
                if not (earlier := self._running):
                    items, results = self._items, self._results
                    self._items, self._results, self._running = [], [], call
                    break
            await wait_for(earlier, _time_left(sender, []))
        has_results = False
        try:
            await flush_batch(sender, items)
            if any(result.pending for result in results):
                _time_left(sender, items)
            if or_fail and (error := copy(next((result.error for result in results if result.error), None))):
                error.may_have_applied = _may_have_applied(items)
                raise error
            has_results = True
            return results
        finally:
            # A rejected request stays until a flush has returned its result.
            left = [item for item in items if item.result.pending or not (has_results or item.has_succeeded())]
            with self._lock:
                self._items = left + self._items
                self._results = [item.result for item in left] + self._results
                self._running = None
                call.set_result(None)


def _may_have_applied(items: list[Item]) -> bool:
    return any(item.is_unknown() or (item.has_succeeded() and not item.is_read) for item in items)


def _time_left(sender: Sender, items: list[Item]) -> float | None:
    """Raises if the call's time is up."""
    if sender.deadline is None:
        return None
    if (left := sender.deadline - monotonic()) <= 0:
        raise UnavailableError("timeout", "the flush did not end within its timeout", 0, _may_have_applied(items))
    return left


async def _wait_async(call: _Call, seconds: float | None) -> None:
    await asyncio.wait([asyncio.wrap_future(call)], timeout=seconds)


async def _wait_blocking(call: _Call, seconds: float | None) -> None:
    if call.thread == get_ident():
        raise RuntimeError("flush cannot wait for a call that it has interrupted, as in a signal handler")
    wait([call], seconds)


class AsyncBatch(_Requests):
    """Requests for ordinary keys and maps. A batch is not atomic. Requests for the same key run in order."""

    async def flush(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Sends each request until it has succeeded or was permanently rejected, and never again.

        Returns a result for each request that the batch held. One that still fails after this call's retries is
        `pending`, and the next flush sends it. A write takes effect once. One whose outcome is still unknown after
        9 minutes fails with the code `id-expired`.
        A flush begins once the batch's earlier flushes have ended, and raises an error only at its `timeout`.
        """
        return await self._flush(timeout, _wait_async, or_fail=False)

    send = flush

    async def send_or_fail(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Like `flush`, but raises the first error, whose `may_have_applied` is about all requests of this call.

        A rejected request is not sent again, but fails every such call until `flush` has returned its result.
        """
        return await self._flush(timeout, _wait_async, or_fail=True)


class Batch(_Requests):
    """Requests for ordinary keys and maps. A batch is not atomic. Requests for the same key run in order."""

    def flush(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Sends each request until it has succeeded or was permanently rejected, and never again.

        Returns a result for each request that the batch held. One that still fails after this call's retries is
        `pending`, and the next flush sends it. A write takes effect once. One whose outcome is still unknown after
        9 minutes fails with the code `id-expired`.
        A flush begins once the batch's earlier flushes have ended, and raises an error only at its `timeout`.
        """
        return run(self._flush(timeout, _wait_blocking, or_fail=False))

    send = flush

    def send_or_fail(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Like `flush`, but raises the first error, whose `may_have_applied` is about all requests of this call.

        A rejected request is not sent again, but fails every such call until `flush` has returned its result.
        """
        return run(self._flush(timeout, _wait_blocking, or_fail=True))
