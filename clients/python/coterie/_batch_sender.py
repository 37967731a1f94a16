"""Sends a batch in parts, and retries the requests that are safe to retry."""

import json
from collections.abc import Iterator
from copy import copy
from dataclasses import dataclass, replace
from itertools import chain, repeat
from threading import Event
from typing import Any, Generic, TypeVar

from ._documents import Document, Parser, Sibling
from ._errors import RETRIABLE, CoterieError, after, is_rejection, problem
from ._keys import AsyncKeys, latest
from ._request import AttemptTag
from ._response import Response
from ._sender import OVERWRITE, RETRY_AFTER, Sender
from ._values import Versioned, with_origin

T = TypeVar("T")

MAX_PART_REQUESTS = 1000
MAX_PART_BYTES = 1_000_000  # below the body limit of common proxies; a larger request is sent alone
REQUESTS_PER_TIMEOUT = 256
# A node remembers a write for 10 minutes. The last of them is left for the resend itself.
MAX_ID_AGE_SECONDS = 9 * 60
HEADERS = {"Content-Type": "application/x-ndjson", OVERWRITE: "false"}


class BatchResult(Generic[T]):
    """The result of one request, once its batch is sent. `error` is None if it succeeded.

    `pending` is true until the request has succeeded or was permanently rejected, so the next `flush` sends it.
    """

    def __init__(self, key: str) -> None:
        self.key = key
        self.error: CoterieError | None = None
        self.resent = False
        self.pending = False
        self._entry: Versioned[T] | None = None

    def get(self) -> Versioned[T]:
        """Returns what the request read or wrote, or raises its error."""
        if self.error:
            raise self.error
        if self._entry is None:
            raise RuntimeError(f"{self.key!r} has no result until the batch's send or flush has returned")
        return self._entry


@dataclass
class Item:
    bucket: AsyncKeys[Any]
    result: BatchResult[Any]
    line: bytes
    value: object
    content_type: str
    is_read: bool
    is_additive: bool  # a map update that only adds, so that its order among such updates is free
    tag: AttemptTag | None = None  # of the earliest part that may have applied it

    def bucket_and_key(self) -> tuple[str, str]:
        return self.bucket.name, self.result.key

    def commutes_with(self, other: "Item") -> bool:
        return (self.is_read and other.is_read) or (self.is_additive and other.is_additive)

    def may_resend(self) -> bool:
        return self.bucket._sender.may_resend

    def begin_attempt(self, tag: AttemptTag | None) -> bool:
        """Fails a write that the nodes may no longer remember, and then returns False."""
        if not self.is_unknown():
            self.tag = tag
        elif self.tag and self.tag.age() > MAX_ID_AGE_SECONDS:
            detail = "the write's outcome is unknown, and it is too old for a resend"
            self.fail(CoterieError("id-expired", detail, 0, True), False)
        return self.result.pending

    def next_line(self) -> bytes:
        if not (self.tag and self.is_unknown()):
            return self.line
        # Additive updates of one key can share a part, and must not share an attempt id. They have request ids.
        return b'{"attempt":"%s",%s' % (self.tag.resend(not self.is_additive).encode(), self.line[1:])

    def has_succeeded(self) -> bool:
        return self.result._entry is not None

    def is_unknown(self) -> bool:
        return self.result.error is not None and self.result.error.may_have_applied

    def fail(self, error: CoterieError, was_resent: bool) -> None:
        unknown = not self.is_read and (error.may_have_applied or was_resent or self.is_unknown())
        earlier = str(self.result.error) if self.is_unknown() and error.status and is_rejection(error) else ""
        self.result.error = copy(error)
        self.result.error.detail = after(error.detail, earlier)
        self.result.error.may_have_applied = unknown
        self.result.pending = not is_rejection(error) and (self.may_resend() or not unknown)

    def hold(self, cause: CoterieError) -> None:
        """Reports the error of an earlier request for the key, which says nothing about this one's outcome."""
        error = copy(cause)
        error.may_have_applied = self.is_unknown()
        self.result.error = error

    def record(self, entry: Document, was_resent: bool, earlier_failures: str) -> None:
        result = self.result
        if entry.get("partial"):
            self.bucket._check_partial(entry.get("partialRead"), is_delete=self.value is None)
        elif not self.is_read:
            self.bucket._report_partial("partialRead" in entry)  # A map update has only this field.
        if "problem" in entry and not (self.is_read and entry["status"] == 404 and "key" in entry):
            response = Response(entry["status"], {}, json.dumps(entry["problem"]).encode(), earlier_failures)
            raise problem(response, self.is_read, False)
        result.resent = not self.is_read and (was_resent or self.is_unknown())
        result.error, result.pending = None, False
        result._entry = self.bucket._entry(entry) if self.is_read else self._written(entry)
        if result.resent:
            for listener in self.bucket._sender.on_resend:
                listener()

    def _written(self, entry: Document) -> Versioned[Any]:
        expires_at = latest([entry.get("expiresAt")])
        written = Versioned(self.result.key, self.value, entry.get("context"), expires_at, "partialRead" in entry)
        return with_origin(written, [Sibling(b"", False, None, self.content_type)])


async def _send_round(client: Sender, items: list[Item]) -> None:
    for part in _parts(items):
        sender = client.including(part[0].bucket._sender)
        for attempt in range(sender.transport.attempts):
            if attempt:
                await sender.pause(RETRY_AFTER)
            if not (part := await _send_part(sender, part)):
                break


async def flush_batch(client: Sender, items: list[Item]) -> None:
    held: dict[tuple[str, str], CoterieError] = {}
    for round_ in _rounds([item for item in items if item.result.pending]):
        ready = []
        for item in round_:
            if cause := held.get(item.bucket_and_key()):
                item.hold(cause)
            else:
                ready.append(item)
        await _send_round(client, ready)
        for item in ready:
            if item.result.pending and item.result.error:
                held[item.bucket_and_key()] = item.result.error


def _rounds(items: list[Item]) -> list[list[Item]]:
    """A node continues with a key's next request after a failure, and the resend would then reorder them.

    So they share a round only if their order does not matter.
    """
    rounds: list[list[Item]] = []
    latest: dict[tuple[str, str], tuple[Item, int]] = {}
    for item in items:
        last, index = latest.get(item.bucket_and_key(), (None, 0))
        if last and not item.commutes_with(last):
            index += 1
        latest[item.bucket_and_key()] = item, index
        if index == len(rounds):
            rounds.append([])
        rounds[index].append(item)
    return rounds


def _parts(items: list[Item]) -> Iterator[list[Item]]:
    """Headers apply to a whole part, so a bucket with other options begins a new one."""
    part: list[Item] = []
    size = 0
    for item in items:
        is_full = len(part) == MAX_PART_REQUESTS or size + len(item.line) > MAX_PART_BYTES
        if part and (is_full or item.bucket._sender.headers != part[0].bucket._sender.headers):
            yield part
            part, size = [], 0
        part.append(item)
        size += len(item.line)
    if part:
        yield part


async def _send_part(sender: Sender, part: list[Item]) -> list[Item]:
    """Records the results, and returns the requests to retry."""
    tag = AttemptTag() if any(item.may_resend() and not item.is_read for item in part) else None
    if not (part := [item for item in part if item.begin_attempt(tag)]):
        return []
    resent = Event()
    try:
        response = await replace(sender, on_resend=(resent.set,)).send(
            "POST",
            "/v1/batch",
            HEADERS,
            lambda: b"".join(item.next_line() for item in part),
            all(item.is_read or item.may_resend() for item in part),
            tag=tag,
            read_only=all(item.is_read for item in part),
            timeout=sender.transport.timeout * (1 + len(part) // REQUESTS_PER_TIMEOUT),
        )
    except CoterieError as error:
        if error.status == 413 and len(part) > 1 and not resent.is_set():
            # A proxy or a node may have a lower limit, which must fail only a request that exceeds it.
            await _send_round(sender, part[: len(part) // 2])
            await _send_round(sender, part[len(part) // 2 :])
            return []
        for item in part:
            item.fail(error, resent.is_set())
        return []  # The transport has already retried, if that was safe.
    except BaseException:
        for item in part:
            item.fail(CoterieError("cancelled", "the batch's send was interrupted", 0, True), False)
        raise
    parser = Parser()
    for item, line in zip(part, chain(response.content.split(b"\n"), repeat(b""))):
        try:
            item.record(parser.parse(line, "status", True), resent.is_set(), response._earlier_failures)
        except CoterieError as error:
            item.fail(error, resent.is_set())
    return [
        item for item in part if item.result.pending and item.result.error and item.result.error.status in RETRIABLE
    ]
