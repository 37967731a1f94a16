"""Collects the requests of a batch."""

from collections.abc import Mapping
from copy import copy
from typing import Any, TypeVar

from ._arguments import Duration, Expiry, expiry_fields, require
from ._batch_sender import BatchResult, Item, send_batch
from ._blocking import run
from ._blocking_buckets import Bucket, Keys, MapBucket
from ._buckets import AsyncBucket, valid_seen
from ._documents import Document
from ._keys import AsyncKeys
from ._maps import AsyncMapBucket, MapUpdate
from ._sender import Sender
from ._values import JSON, MapValue, Versioned

T = TypeVar("T")


class _Requests:
    def __init__(self, sender: Sender) -> None:
        self._sender = sender
        self._items: list[Item] = []
        self._results: list[BatchResult[Any]] = []
        # What the last send left, until a request is added.
        self._failed: list[Item] = []
        # A later write of these keys is not resent, because the repeated read would see it.
        self._read_keys: set[tuple[str, str]] = set()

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

        After an unknown outcome, only another `send` repeats it. Its increments then need `once` to count once.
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
        else:
            given = {name: field for name, field in fields.items() if field is not None}
            line = JSON.encode({"op": op} | source._key_fields(key) | given) + b"\n"
            if op == "get":
                self._read_keys.add((source.name, key))
            is_unsafe = op == "update" or "overwrite" in fields or (source.name, key) in self._read_keys
            is_repeatable = source._sender.may_resend and not is_unsafe
            self._items.append(Item(source, result, line, value, op == "get", is_repeatable))
        self._results.append(result)
        self._failed = []
        return result

    async def _send(self, timeout: Duration | None, or_fail: bool) -> list[BatchResult[Any]]:
        sender, items, results = self._sender.within(timeout), self._items, self._results
        if not results:
            items, results = self._failed, [item.result for item in self._failed]
        try:
            self._items, self._results, self._failed, self._read_keys = [], [], [], set()
            await send_batch(sender, items)
        finally:
            if not self._results:
                self._failed += [item for item in items if not item.has_succeeded()]
        if or_fail and (error := copy(next((result.error for result in results if result.error), None))):
            # The error is about the whole call, whose other writes may have succeeded.
            error.may_have_applied = any(item.is_unknown() or not (item.is_read or item.result.error) for item in items)
            raise error
        return results


class AsyncBatch(_Requests):
    """Requests for ordinary keys and maps. A batch is not atomic. Requests for the same key run in order."""

    async def send(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Sends the requests added since the last call, and returns a result for each, failed or not.

        If none were added, it sends those that have not succeeded in the last call, however that ended.
        """
        return await self._send(timeout, or_fail=False)

    async def send_or_fail(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Like `send`, but then raises the error of the first request that failed."""
        return await self._send(timeout, or_fail=True)


class Batch(_Requests):
    """Requests for ordinary keys and maps. A batch is not atomic. Requests for the same key run in order."""

    def send(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Sends the requests added since the last call, and returns a result for each, failed or not.

        If none were added, it sends those that have not succeeded in the last call, however that ended.
        """
        return run(self._send(timeout, or_fail=False))

    def send_or_fail(self, *, timeout: Duration | None = None) -> list[BatchResult[Any]]:
        """Like `send`, but then raises the error of the first request that failed."""
        return run(self._send(timeout, or_fail=True))
