"""The asyncio client, whose coroutines the blocking client runs too."""

import re
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping
from contextlib import asynccontextmanager
from copy import copy
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any, Literal, Self, TypeVar, overload

from ._arguments import (
    NO_ID,
    Duration,
    bucket_name,
    duration,
    escape,
    list_of,
    positive,
    require,
    seconds,
    valid_headers,
    valid_tls,
    valid_url,
)
from ._asyncio import AsyncTransport
from ._attempts import read_entries
from ._batches import AsyncBatch
from ._buckets import AsyncBucket, AsyncStrongBucket, StrongKey
from ._documents import parse
from ._locks import Lock, OnLoss
from ._maps import AsyncMapBucket
from ._response import Response
from ._sender import CONSISTENCY, FENCE, JSON_BODY, REQUEST_ID, Sender
from ._transactions import Transaction, including, transact
from ._transport import Transport
from ._values import JSON, Codec, Versioned

T = TypeVar("T")
Replicas = int | Literal["one", "quorum", "all"]

MAX_TIMEOUT = 86_400  # seconds; sockets reject an infinite timeout
MIN_ONCE_TTL, MAX_ONCE_TTL = 3600, 36_500 * 86_400  # seconds


@dataclass(frozen=True, kw_only=True)
class Options:
    """The consistency of ordinary keys and maps. The defaults are the bucket's properties.

    With `resend=False`, a write whose outcome is unknown fails instead of being sent again. With
    `fail_on_partial=True`, a write fails if it has read too few primaries, although it is stored.
    """

    n: int | None = None
    r: Replicas | None = None
    w: Replicas | None = None
    quorum: Literal["sloppy", "strict", "local"] | None = None
    session: bool = False
    resend: bool = True
    fail_on_partial: bool = False

    def __post_init__(self) -> None:
        number = "0*[1-9][0-9]*"
        replicas = number + "|one|quorum|all", "a positive int, 'one', 'quorum' or 'all'"
        kinds = "sloppy|strict|local", "'sloppy', 'strict' or 'local'"
        rules = dict(n=(number, "a positive int"), r=replicas, w=replicas, quorum=kinds)
        for name, (pattern, expected) in rules.items():
            if (value := getattr(self, name)) is not None and not re.fullmatch(pattern, str(value).lower()):
                raise ValueError(f"{name} is {value!r}, but must be {expected}")

    def _headers(self) -> dict[str, str]:
        values = dict(N=self.n, R=self.r, W=self.w, Quorum=self.quorum, Consistency="session" if self.session else None)
        return {f"Coterie-{name}": str(value) for name, value in values.items() if value is not None}


class AsyncCoterie:
    """`Coterie` for asyncio, with the same settings. Create one, share it among tasks, and close it at the end.

    With `share_requests`, many concurrent reads and writes of ordinary keys travel in one request to their node.
    """

    _transport_type: type[Transport] = AsyncTransport

    def __init__(
        self,
        *urls: str,
        token: str | None = None,
        tls: ssl.SSLContext | None = None,
        timeout: float = 10,
        attempts: int = 5,
        region: str | None = None,
        fail_over_to_other_regions: bool = False,
        headers: Mapping[str, str] | None = None,
        direct_routing: bool | None = None,
        share_requests: bool = True,
    ) -> None:
        if not urls:
            raise ValueError("at least one URL is required")
        for url in urls:
            valid_url(url)
        if not require("timeout", timeout, (int, float), "a number of seconds") > 0:
            raise ValueError(f"timeout is {timeout}, but must be positive")
        if token and not (isinstance(token, str) and re.fullmatch("[!-~]+", token := token.strip())):
            raise ValueError("the access token must consist of visible ASCII characters")
        self._transport = self._transport_type(
            urls,
            valid_tls(tls, urls),
            {"Authorization": f"Bearer {token}"} if token else {},
            min(timeout, MAX_TIMEOUT),
            positive("attempts", attempts),
            require("region", region, str | None, "a str"),
            fail_over_to_other_regions,
            require("direct_routing", direct_routing, bool | None, "a bool"),
            require("share_requests", share_requests, bool, "a bool"),
        )
        defaults = valid_headers(headers)
        self._sender = Sender(self._transport, {}, defaults=defaults).with_headers(defaults)
        if REQUEST_ID in self._sender.headers:
            raise ValueError(f"{REQUEST_ID} identifies one write, so set it with with_headers for that write")

    def with_headers(self, headers: Mapping[str, str]) -> Self:
        """Returns a view whose requests also have these headers. It shares this client's connections."""
        view = copy(self)
        view._sender = self._sender.with_headers(valid_headers(headers))
        return view

    def with_once(self, *, bucket: str | None = None, ttl: Duration | None = None) -> Self:
        """Returns a view that keeps the records of `once` in another bucket, or for another time than one day."""
        name = self._sender.once_bucket if bucket is None else bucket_name(bucket)
        time = self._sender.once_ttl if ttl is None else seconds("ttl", ttl)
        if not MIN_ONCE_TTL <= time <= MAX_ONCE_TTL:
            raise ValueError(f"ttl is {ttl}, but must be from one hour to 36,500 days")
        view = copy(self)
        view._sender = replace(self._sender, once_bucket=name, once_ttl=time)
        return view

    def bucket(
        self,
        name: str,
        merge: Callable[[T, T], T] | None = None,
        *,
        codec: Codec[T] = JSON,
        options: Options = Options(),
    ) -> AsyncBucket[T]:
        """Ordinary keys. `merge` combines two siblings, with the same result in any order and when repeated.

        Without it, reading a key that has siblings raises a `ConflictError`.
        """
        return AsyncBucket(self._ordinary(options), name, codec, merge)

    def maps(self, name: str, *, options: Options = Options()) -> AsyncMapBucket:
        """Maps, which need no merge function."""
        return AsyncMapBucket(self._ordinary(options), name)

    @overload
    def strong_bucket(self, name: str) -> AsyncStrongBucket[Any]:
        ...

    @overload
    def strong_bucket(self, name: str, *, codec: Codec[T]) -> AsyncStrongBucket[T]:
        ...

    def strong_bucket(self, name: str, *, codec: Codec[T] = JSON) -> AsyncStrongBucket[T]:
        """Strong keys, with compare-and-set."""
        return AsyncStrongBucket(self._strong(), name, codec)

    def batch(self) -> AsyncBatch:
        """Begins a batch of requests for ordinary keys and maps."""
        return AsyncBatch(self._sender)

    @overload
    async def transact(
        self,
        body: Callable[[Transaction], Awaitable[T]],
        /,
        *,
        once: str = NO_ID,
        request: str = "",
        timeout: Duration | None = None,
    ) -> T:
        ...

    @overload
    async def transact(
        self,
        body: Callable[[Transaction], T],
        /,
        *,
        once: str = NO_ID,
        request: str = "",
        timeout: Duration | None = None,
    ) -> T:
        ...

    @overload
    async def transact(
        self,
        keys: Iterable[StrongKey[Any]],
        body: Callable[[Transaction], Awaitable[T]],
        *,
        once: str = NO_ID,
        request: str = "",
        timeout: Duration | None = None,
    ) -> T:
        ...

    @overload
    async def transact(
        self,
        keys: Iterable[StrongKey[Any]],
        body: Callable[[Transaction], T],
        *,
        once: str = NO_ID,
        request: str = "",
        timeout: Duration | None = None,
    ) -> T:
        ...

    async def transact(
        self, keys: Any, body: Any = None, *, once: str = NO_ID, request: str = "", timeout: Duration | None = None
    ) -> Any:
        """Runs `body`, commits its writes of up to 128 strong keys atomically, and returns its result.

        `keys` are optional, and are read beforehand in one snapshot. After a conflict, `body` runs again, so it must
        have no side effects. If it raises, nothing is written. A call that repeats the id `once` changes nothing, and
        returns the first call's result, which must be plain JSON. With other `keys`, or another text in `request`, it
        raises a `ConflictError` with the code `id-in-use`.
        """
        return await transact(self._strong().within(timeout), keys, body, once, request)

    async def snapshot(
        self, keys: Iterable[StrongKey[Any]], *, timeout: Duration | None = None
    ) -> list[Versioned[Any]]:
        """Reads up to 128 strong keys of any buckets at one instant."""
        named = list_of("keys", keys, StrongKey)
        entries = await read_entries(including(self._strong(), named).within(timeout), (key._name for key in named))
        return [key._source._entry(entries[key._name]) for key in named]

    @asynccontextmanager
    async def lock(
        self,
        name: str,
        *,
        ttl: Duration = 10,
        wait: Duration = 0,
        owner: str | None = None,
        on_loss: OnLoss | None = None,
        timeout: Duration | None = None,
    ) -> AsyncIterator[Lock["AsyncCoterie"]]:
        """Holds and renews a lock during a block. If it was lost, the end of the block raises a `CoterieError`.

        It waits for up to `wait`, also through outages. Any end of the block releases the lock, even a cancellation.
        """
        lock = Lock(self._unfenced("a lock"), self.with_headers, name, ttl, owner, on_loss)
        try:
            await lock._acquire(wait, timeout)
            yield lock
        except BaseException as cause:
            await lock._end(cause)
            raise
        if failure := await lock._end(None):
            raise failure

    async def properties(self, bucket: str, *, timeout: Duration | None = None) -> dict[str, Any]:
        """Returns a bucket's properties."""
        return parse((await self._unfenced().within(timeout).send("GET", _properties_path(bucket))).content, "n")

    async def update_properties(
        self, bucket: str, changes: Mapping[str, Any], *, timeout: Duration | None = None
    ) -> dict[str, Any]:
        """Changes the named properties, and returns all of them. None restores a default."""
        fields = {
            name: duration(value.total_seconds()) if isinstance(value, timedelta) else value
            for name, value in require("changes", changes, Mapping, "a dict of properties").items()
        }
        response = (
            await self._unfenced()
            .within(timeout)
            .send("PATCH", _properties_path(bucket), JSON_BODY, JSON.encode(fields))
        )
        return parse(response.content, "n", True)

    async def delete_properties(self, bucket: str, *, timeout: Duration | None = None) -> None:
        """Restores a bucket's default properties. Its keys stay."""
        await self._unfenced().within(timeout).send("DELETE", _properties_path(bucket))

    async def send(
        self,
        method: str,
        target: str,
        body: bytes = b"",
        *,
        headers: Mapping[str, str] | None = None,
        resend: bool = False,
        wait: Duration | None = None,
        timeout: Duration | None = None,
    ) -> Response:
        """Sends any request of the HTTP API. A problem raises its error, except the 404 for a missing key.

        With `resend`, a write is repeated after an unknown outcome. `wait` is how long the node may hold the request.
        """
        if not re.fullmatch("[A-Za-z]+", require("method", method, str, "a str")):
            raise ValueError(f"method is {method!r}, but must be an HTTP method such as GET")
        if not re.fullmatch('/[!"$-~]*', require("target", target, str, "a str")):
            raise ValueError(f"target is {target!r}, but must be a percent-encoded path such as /v1/cluster")
        require("body", body, bytes, "bytes, such as JSON.encode(value)")
        held = None if wait is None else seconds("wait", wait)
        sender = self._sender.within(timeout)
        return await sender.send(method.upper(), target, valid_headers(headers), body, bool(resend), wait=held)

    async def close(self) -> None:
        """Closes this process's connections. Waiting calls and further requests fail with the code `closed`."""
        await self._transport.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    def _ordinary(self, options: Options) -> Sender:
        require("options", options, Options, "an Options")
        sender = self._sender.with_headers(options._headers())
        return replace(sender, may_resend=options.resend, fails_on_partial=options.fail_on_partial)

    def _strong(self) -> Sender:
        return self._sender.without(*CONSISTENCY)

    def _unfenced(self, subject: str = "bucket properties") -> Sender:
        """For the requests in which a node would ignore the fence."""
        if FENCE in self._sender.headers:
            raise ValueError(f"{FENCE} cannot guard {subject}; use a client without it")
        return self._strong()


def _properties_path(bucket: str) -> str:
    return "/v1/buckets/" + escape(bucket_name(bucket))
