"""The blocking client. Each method only runs its async counterpart on the calling thread."""

import ssl
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from copy import copy
from typing import Any, Self, TypeVar, overload

from ._arguments import NO_ID, Duration
from ._batches import Batch
from ._blocking import BlockingTransport, run
from ._blocking_buckets import Bucket, MapBucket, StrongBucket
from ._buckets import StrongKey
from ._client import AsyncCoterie, Options
from ._locks import Lock, OnLoss
from ._response import Response
from ._transactions import Transaction
from ._values import JSON, Codec, Versioned

T = TypeVar("T")


class _NeverSuspending(AsyncCoterie):
    _transport_type = BlockingTransport


class Coterie:
    """A client for the nodes at `urls`. Create one, share it among threads and forks, and close it at the end.

    A request has up to `attempts` attempts of `timeout` seconds each. The client stays in `region`, which defaults to
    that of the first ready node. With `direct_routing`, it discovers the members, and sends a request to a replica of
    its key. By default, it does so only if a URL is an address that a member announces.
    """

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
    ) -> None:
        self._async = _NeverSuspending(
            *urls,
            token=token,
            tls=tls,
            timeout=timeout,
            attempts=attempts,
            region=region,
            fail_over_to_other_regions=fail_over_to_other_regions,
            headers=headers,
            direct_routing=direct_routing,
        )
        self._transport = self._async._transport

    def with_headers(self, headers: Mapping[str, str]) -> Self:
        """Returns a view whose requests also have these headers. It shares this client's connections."""
        view = copy(self)
        view._async = self._async.with_headers(headers)
        return view

    def with_once(self, *, bucket: str | None = None, ttl: Duration | None = None) -> Self:
        """Returns a view that keeps the records of `once` in another bucket, or for another time than one day."""
        view = copy(self)
        view._async = self._async.with_once(bucket=bucket, ttl=ttl)
        return view

    def bucket(
        self,
        name: str,
        merge: Callable[[T, T], T] | None = None,
        *,
        codec: Codec[T] = JSON,
        options: Options = Options(),
    ) -> Bucket[T]:
        """Ordinary keys. `merge` combines two siblings, with the same result in any order and when repeated.

        Without it, reading a key that has siblings raises a `ConflictError`.
        """
        return Bucket(self._async.bucket(name, merge, codec=codec, options=options))

    def maps(self, name: str, *, options: Options = Options()) -> MapBucket:
        """Maps, which need no merge function."""
        return MapBucket(self._async.maps(name, options=options))

    @overload
    def strong_bucket(self, name: str) -> StrongBucket[Any]:
        ...

    @overload
    def strong_bucket(self, name: str, *, codec: Codec[T]) -> StrongBucket[T]:
        ...

    def strong_bucket(self, name: str, *, codec: Codec[T] = JSON) -> StrongBucket[T]:
        """Strong keys, with compare-and-set."""
        return StrongBucket(self._async.strong_bucket(name, codec=codec))

    def batch(self) -> Batch:
        """Begins a batch of requests for ordinary keys and maps."""
        return Batch(self._async._sender)

    @overload
    def transact(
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
    def transact(
        self,
        keys: Iterable[StrongKey[Any]],
        body: Callable[[Transaction], T],
        *,
        once: str = NO_ID,
        request: str = "",
        timeout: Duration | None = None,
    ) -> T:
        ...

    def transact(
        self, keys: Any, body: Any = None, *, once: str = NO_ID, request: str = "", timeout: Duration | None = None
    ) -> Any:
        """Runs `body`, commits its writes of up to 128 strong keys atomically, and returns its result.

        `keys` are optional, and are read beforehand in one snapshot. After a conflict, `body` runs again, so it must
        have no side effects. If it raises, nothing is written. A call that repeats the id `once` changes nothing, and
        returns the first call's result, which must be plain JSON. With other `keys`, or another text in `request`, it
        raises a `ConflictError` with the code `id-in-use`.
        """
        return run(self._async.transact(keys, body, once=once, request=request, timeout=timeout))

    def snapshot(self, keys: Iterable[StrongKey[Any]], *, timeout: Duration | None = None) -> list[Versioned[Any]]:
        """Reads up to 128 strong keys of any buckets at one instant."""
        return run(self._async.snapshot(keys, timeout=timeout))

    @contextmanager
    def lock(
        self,
        name: str,
        *,
        ttl: Duration = 10,
        wait: Duration = 0,
        owner: str | None = None,
        on_loss: OnLoss | None = None,
        timeout: Duration | None = None,
    ) -> Iterator[Lock["Coterie"]]:
        """Holds and renews a lock during a block. If it was lost, the end of the block raises a `CoterieError`.

        It waits for up to `wait`, also through outages. Any end of the block releases the lock, even an interrupt.
        """
        lock = Lock(self._async._unfenced("a lock"), self.with_headers, name, ttl, owner, on_loss)
        try:
            run(lock._acquire(wait, timeout))
            yield lock
        except BaseException as cause:
            run(lock._end(cause))
            raise
        if failure := run(lock._end(None)):
            raise failure

    def properties(self, bucket: str, *, timeout: Duration | None = None) -> dict[str, Any]:
        """Returns a bucket's properties."""
        return run(self._async.properties(bucket, timeout=timeout))

    def update_properties(
        self, bucket: str, changes: Mapping[str, Any], *, timeout: Duration | None = None
    ) -> dict[str, Any]:
        """Changes the named properties, and returns all of them. None restores a default."""
        return run(self._async.update_properties(bucket, changes, timeout=timeout))

    def delete_properties(self, bucket: str, *, timeout: Duration | None = None) -> None:
        """Restores a bucket's default properties. Its keys stay."""
        run(self._async.delete_properties(bucket, timeout=timeout))

    def send(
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
        return run(self._async.send(method, target, body, headers=headers, resend=resend, wait=wait, timeout=timeout))

    def close(self) -> None:
        """Closes this process's connections. Waiting calls and further requests fail with the code `closed`."""
        run(self._async.close())

    def __enter__(self) -> "Coterie":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
