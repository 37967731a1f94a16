"""Transactions on strong keys."""

from collections.abc import Awaitable, Callable
from typing import Any, TypeVar
from uuid import uuid4

from ._arguments import Expiry, require
from ._buckets import StrongKey, read_snapshot
from ._documents import Document
from ._sender import FENCE, JSON_BODY, Sender, resolved
from ._values import JSON

T = TypeVar("T")


class Transaction:
    """One attempt of `transact`. Reads see one snapshot and the attempt's own writes. No method sends a request."""

    def __init__(self, sender: Sender, snapshot: dict[StrongKey[Any], Document]) -> None:
        self._sender = sender
        self._snapshot = snapshot
        self._writes: dict[StrongKey[Any], Document] = {}
        self._is_open = True

    def get(self, key: StrongKey[T]) -> T | None:
        """Returns the key's value, or None."""
        fields = self._fields(key)
        return key._source._entry(fields | self._writes.get(key, self._snapshot[key])).value

    def put(self, key: StrongKey[T], value: T, *, expires: Expiry | None = None) -> None:
        """Sets the key's value at the commit."""
        self._writes[key] = self._fields(key) | key._source._value_fields(key.key, value, expires)

    def delete(self, key: StrongKey[T]) -> None:
        """Deletes the key at the commit."""
        self._writes[key] = self._fields(key) | {"delete": True}

    def _fields(self, key: StrongKey[T]) -> Document:
        if not self._is_open:
            raise RuntimeError("the transaction's function has already returned")
        if require("the key", key, StrongKey, "the result of a strong bucket's key()") not in self._snapshot:
            raise ValueError(f"{key} is not among the transaction's keys")
        if key._source._sender.headers.get(FENCE) not in (None, self._sender.headers.get(FENCE)):
            raise ValueError(f"{key} is from a fenced view, so call transact on that view")
        version = self._snapshot[key].get("version")
        return key._source._key_fields(key.key) | ({"ifVersion": version} if version else {"ifAbsent": True})

    async def _commit(self, result: T) -> T:
        entries = [self._writes.get(key) or self._fields(key) for key in self._snapshot]
        self._is_open = False
        if self._writes:
            body = JSON.encode({"keys": entries})
            await self._sender.send("PUT", f"/v1/transactions/{uuid4()}", JSON_BODY, body, resend=True)
        return result


async def transact(sender: Sender, keys: list[StrongKey[Any]], body: Callable[[Transaction], Any]) -> Any:
    require("body", body, Callable, "a function that takes a Transaction")

    async def prepare() -> Awaitable[Any]:
        # A snapshot rejects a fencing token. The commit carries it, and fails if a key has changed.
        transaction = Transaction(sender, await read_snapshot(sender.without(FENCE), keys))
        return transaction._commit(await resolved(body(transaction)))

    return await sender.retry_conflicts(prepare)
