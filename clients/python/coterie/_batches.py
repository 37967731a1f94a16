"""Collects the requests of a batch."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from concurrent.futures import Future, wait
from copy import copy
from threading import RLock, get_ident
from time import monotonic
from typing import Any, TypeVar

from ._arguments import Duration, Expiry, expiry_fields, require
from ._batch_sender import BatchResult, Item, flush_batch, send_batch
from ._blocking import run
from ._blocking_buckets import Bucket, Keys, MapBucket
from ._buckets import AsyncBucket, valid_seen
from ._documents import Document
from ._errors import UnavailableError
from ._keys import AsyncKeys
from ._maps import AsyncMapBucket, MapUpdate
from ._nodes import LOG
from ._sender import Sender
from ._values import JSON, MapValue, Versioned

T = TypeVar("T")

ADDITIVE_FIELDS = {"id", "increment", "add", "enable"}


class _Call(Future[None]):
    """The end of a send or a flush, which threads and tasks can both wait for."""

    def __init__(self) -> None:
        super().__init__()
        self.thread = get_ident()


Wait = Callable[[_Call, float | None], Awaitable[None]]


class _Requests:
    def __init__(self, sender: Sender) -> None:
        self._sender = sender
        self._lock = RLock()  # never held during an await; reentrant for a signal handler
        # What was added since the last call, or was left by a flush.
        self._items: list[Item] = []
        self._results: list[BatchResult[Any]] = []
        # What the last send left.
        self._failed: list[Item] = []
        # A later write of these keys is not resent, because the repeated read would see it.
        self._read_keys: set[tuple[str, str]] = set()
        self._calls: set[_Call] = set()  # those that are running
        self._has_warned = False

    def get(self, bucket: Keys[T] | AsyncKeys[T], key: str) -> BatchResult[T]:
        """Adds a read of an ordinary key or a map."""
        return self._append(bucket, "get", key, {})

    def put(
        self, bucket: Bucket[T] | AsyncBucket[T], seen: Versioned[T], value: T, *, expires: Expiry | None = None
    ) -> BatchResult[T]:
        """Adds a write that replaces what `seen` saw."""
        return self._put(bucket, valid_seen(seen).key, value, expires, {"context": seen.version})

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
        """Adds an update of a map. Its result has no value.

        After an unknown outcome, only another call repeats it. With `send`, its increments then need `once`.
        """
        require("the bucket", bucket, (MapBucket, AsyncMapBucket), "the result of maps()")
        removals = dict(remove=remove, disable=disable, clear=clear)
        update = MapUpdate(once, seen, increment=increment, add=add, assign=assign, enable=enable, **removals)
        fields = update.changes | {"id": update.id or None, "context": update.context} | expiry_fields(expires)
        return self._append(bucket, "update", key, fields if update.is_needed else None)

    def _put(
        self, bucket: Bucket[T] | AsyncBucket[T], key: str, value: T, expires: Expiry | None, fields: Document
    ) -> BatchResult[T]:
        require("the bucket", bucket, (Bucket, AsyncBucket), "the result of bucket()")
        source = bucket._async if isinstance(bucket, Bucket) else bucket
        return self._append(source, "put", key, fields | source._value_fields(key, value, expires), value)

    def _append(
        self, bucket: Keys[T] | AsyncKeys[T], op: str, key: str, fields: Document | None, value: T | None = None
    ) -> BatchResult[T]:
        """Without `fields`, there is nothing to send."""
        ordinary = (Bucket, MapBucket, AsyncBucket, AsyncMapBucket)
        require("the bucket", bucket, ordinary, "the result of bucket() or maps()")
        source = bucket._async if isinstance(bucket, Keys) else bucket
        result: BatchResult[T] = BatchResult(key)
        if fields is None:
            result._entry = Versioned(key)
            with self._lock:
                self._results.append(result)
            return result
        given = {name: field for name, field in fields.items() if field is not None}
        line = JSON.encode({"op": op} | source._key_fields(key) | given) + b"\n"
        is_additive = op == "update" and ADDITIVE_FIELDS.issuperset(given)
        needs_id = "increment" in given and "id" not in given
        result.pending = True
        with self._lock:
            if op == "get":
                self._read_keys.add((source.name, key))
            is_unsafe = op == "update" or "overwrite" in fields or (source.name, key) in self._read_keys
            is_repeatable = source._sender.may_resend and not is_unsafe
            self._items.append(Item(source, result, line, value, op == "get", is_repeatable, is_additive, needs_id))
            self._results.append(result)
        return result

    def _begin(self, call: _Call) -> None:
        """The call has taken the batch's requests."""
        self._items, self._results, self._failed, self._read_keys = [], [], [], set()
        self._calls.add(call)

    def _end(self, call: _Call) -> None:
        self._calls.discard(call)
        call.set_result(None)

    async def _flush(self, timeout: Duration | None, wait_for: Wait) -> list[BatchResult[Any]]:
        sender, call = self._sender.within(timeout), _Call()
        while True:
            with self._lock:
                if not (earlier := next(iter(self._calls), None)):
                    items = [item.counting_once() for item in self._failed + self._items]
                    results = [item.result for item in self._failed] + self._results
                    self._begin(call)
                    break
            await wait_for(earlier, _time_left(sender, []))
        has_results = False
        try:
            await flush_batch(sender, items)
            if any(result.pending for result in results):
                _time_left(sender, items)
            has_results = True
            return results
        finally:
            # A rejected request stays until a flush has returned its result.
            left = [item for item in items if item.result.pending or not (has_results or item.has_succeeded())]
            with self._lock:
                self._items = left + self._items
                self._results = [item.result for item in left] + self._results
                self._read_keys |= {item.bucket_and_key() for item in left if item.is_read}
                self._end(call)

    async def _send(self, timeout: Duration | None, or_fail: bool) -> list[BatchResult[Any]]:
        sender, call = self._sender.within(timeout), _Call()
        with self._lock:
            items, results, dropped = self._items, self._results, self._failed
            if not results:
                items, results, dropped = dropped, [item.result for item in dropped], []
            self._begin(call)
        try:
            self._drop(dropped)
            await send_batch(sender, items)
        finally:
            with self._lock:
                self._failed += [item for item in items if not item.has_succeeded()]
                self._end(call)
        if or_fail and (error := copy(next((result.error for result in results if result.error), None))):
            # The error is about the whole call, whose other writes may have succeeded.
            error.may_have_applied = _may_have_applied(items)
            raise error
        return results

    def _drop(self, items: list[Item]) -> None:
        """Logs, because `warnings.warn` would raise under `-W error`."""
        for item in items:
            item.result.pending = False
            if not (item.is_read or self._has_warned):
                self._has_warned = True
                LOG.warning(
                    "send drops a failed write in the bucket '%s', because requests were added since; "
                    "use flush to keep it until it succeeds or is permanently rejected",
                    item.bucket.name,
                )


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
        `pending`, and the next flush sends it. Increments get a request id, so a resend within 10 minutes counts once.
        A flush begins once the batch's earlier calls have ended, and raises an error only at its `timeout`.
        """
        return await self._flush(timeout, _wait_async)

    async def send(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Sends the requests added since the last call, and returns a result for each, failed or not.

        If none were added, it sends those that have not succeeded in the last call, however that ended.
        Otherwise it drops those, and logs a warning for the first such write. `flush` keeps them.
        """
        return await self._send(timeout, or_fail=False)

    async def send_or_fail(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Like `send`, but then raises the error of the first request that failed."""
        return await self._send(timeout, or_fail=True)


class Batch(_Requests):
    """Requests for ordinary keys and maps. A batch is not atomic. Requests for the same key run in order."""

    def flush(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Sends each request until it has succeeded or was permanently rejected, and never again.

        Returns a result for each request that the batch held. One that still fails after this call's retries is
        `pending`, and the next flush sends it. Increments get a request id, so a resend within 10 minutes counts once.
        A flush begins once the batch's earlier calls have ended, and raises an error only at its `timeout`.
        """
        return run(self._flush(timeout, _wait_blocking))

    def send(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Sends the requests added since the last call, and returns a result for each, failed or not.

        If none were added, it sends those that have not succeeded in the last call, however that ended.
        Otherwise it drops those, and logs a warning for the first such write. `flush` keeps them.
        """
        return run(self._send(timeout, or_fail=False))

    def send_or_fail(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Like `send`, but then raises the error of the first request that failed."""
        return run(self._send(timeout, or_fail=True))
