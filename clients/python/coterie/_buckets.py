"""The operations on ordinary keys, maps and strong keys."""

import re
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Mapping
from copy import copy
from dataclasses import fields, replace
from datetime import datetime, timedelta
from functools import reduce
from random import uniform
from threading import Event
from time import sleep
from typing import Any, Generic, Literal, Self, TypeVar
from urllib.parse import quote, unquote
from uuid import uuid4

import httpx

from ._errors import ConflictError, CoterieError, DecodeError, PreconditionFailedError
from ._nodes import LOG
from ._transport import Request, Transport
from ._values import JSON, Codec, KeyPage, MapValue, Sibling, Tracked, Versioned, siblings

T = TypeVar("T")
R = TypeVar("R")

Expiry = timedelta | datetime | Literal["never"]
"""A time to live, a time with a zone, or "never", which overrides the bucket's `ttl`."""

MAX_CONFLICTS = 64
CONTEXT = "Coterie-Context"
OVERWRITE = "Coterie-Overwrite"
REQUEST_ID = "Coterie-Request-Id"


def _escape(text: str) -> str:
    # httpx would resolve the path segments "." and "..".
    return quote(text, safe="", errors="surrogateescape").replace(".", "%2E")


def _expiry_headers(expires: Expiry | None) -> dict[str, str]:
    if expires is None:
        return {}
    if expires == "never":
        return {"Coterie-TTL": "none"}
    if isinstance(expires, timedelta):
        return {"Coterie-TTL": f"{expires // timedelta(milliseconds=1)}ms"}
    if isinstance(expires, datetime) and expires.tzinfo:
        return {"Coterie-Expires": expires.isoformat(timespec="milliseconds")}
    raise ValueError(f"expires is {expires!r}, but must be a timedelta, a datetime with a zone, or 'never'")


def _latest(times: list[str | None]) -> datetime | None:
    return max(datetime.fromisoformat(time) for time in times if time) if times and all(times) else None


class _Keys(ABC, Generic[T]):
    """Reads, listings and the writes of ordinary keys, which strong keys override."""

    _route = "/v1/kv/"

    def __init__(self, transport: Transport, name: str, headers: dict[str, str], resend: bool) -> None:
        if not re.fullmatch("[A-Za-z0-9._-]+@?", name):
            raise ValueError(f"the bucket name is {name!r}, but must consist of A-Z a-z 0-9 . _ -")
        self.name = name
        self._transport = transport
        self._headers = headers
        self._resend = resend
        self._on_resend: tuple[Callable[[], None], ...] = ()

    def get(self, key: str) -> Versioned[T]:
        """Reads a key, and merges its siblings. A value wins over a concurrent delete."""
        response = self._transport.send(self._request("GET", key, {}))
        try:
            found = list(siblings(response))
            values = [self._decode(sibling) for sibling in found]
        except ConflictError:
            raise
        except Exception as cause:
            raise DecodeError("undecodable", f"a value of '{key}' in '{self.name}': {cause}") from cause
        value = reduce(self._merge, values) if values else None
        if values and value is None:
            raise TypeError(f"the merge function of '{self.name}' returned None")
        return Versioned(key, value, self._version(response), _latest([sibling.expires_at for sibling in found]))

    def delete(self, key: str | Versioned[T]) -> Versioned[T]:
        """Deletes a key, or only what a `Versioned` saw. For a strong key, the latter is a compare-and-set."""
        if isinstance(key, str):
            return self._written(key, None, self._replace_all(self._request("DELETE", key, {})))
        return self._written(key.key, None, self._replace(self._request("DELETE", key.key, {}), key.version))

    def tracked(self, writes: Callable[[Self], R]) -> Tracked[R]:
        """Calls `writes` with a view of this bucket, and reports whether it resent one after an unknown outcome."""
        view, resent = copy(self), Event()
        view._on_resend += (resent.set,)
        return Tracked(writes(view), resent.is_set())

    def page(self, prefix: str = "", *, after: str | None = None, limit: int = 1000) -> KeyPage:
        """Lists one page of keys."""
        headers = dict(self._headers)
        if headers.pop("Coterie-Consistency", None):
            # Listings have no sessions, but a majority has the keys that a session wrote.
            headers.setdefault("Coterie-R", "quorum")
        query = f"?limit={limit:d}&prefix={_escape(_escape(prefix))}" + (f"&after={_escape(after)}" if after else "")
        page = self._transport.send(Request("GET", self._route + _escape(self.name) + query, headers)).json()
        keys = [unquote(key, errors="surrogateescape") for key in page["keys"]]
        return KeyPage(keys, page.get("next"), page.get("partial", False), page.get("missingRegions", []))

    def keys(self, prefix: str = "", *, page_size: int = 1000) -> Iterator[str]:
        """Lists all keys, and logs a warning if a page is incomplete."""
        after, warned = None, False
        while True:
            page = self.page(prefix, after=after, limit=page_size)
            if (page.partial or page.missing_regions) and not warned:
                warned = True
                LOG.warning(
                    "the listing of '%s' may lack keys or include deleted ones: replicas are unreachable", self.name
                )
            yield from page.keys
            if (after := page.next) is None:
                return

    @abstractmethod
    def _decode(self, sibling: Sibling) -> T:
        """Raises an exception if the value does not belong in this bucket."""

    def _merge(self, first: T, second: T) -> T:
        raise DecodeError("undecodable", f"a key in '{self.name}' has unexpected siblings")

    def _version(self, response: httpx.Response) -> str | None:
        return response.headers.get(CONTEXT) or None

    def _request(self, method: str, key: str, headers: dict[str, str], body: bytes = b"") -> Request:
        if not key:
            raise ValueError("the key is empty")
        return Request(method, f"{self._route}{_escape(self.name)}/{_escape(key)}", self._headers | headers, body)

    def _send(self, write: Request, headers: dict[str, str], resend: bool | Callable[[], bool]) -> httpx.Response:
        return self._transport.send(
            replace(write, headers=write.headers | headers, resend=self._resend and resend, on_resend=self._on_resend)
        )

    def _written(self, key: str, value: T | None, response: httpx.Response | None) -> Versioned[T]:
        if response is None:
            return Versioned(key)
        return Versioned(key, value, self._version(response), _latest([response.headers.get("Coterie-Expires")]))

    def _replace(self, write: Request, version: str | None) -> httpx.Response | None:
        if not version and write.method == "DELETE":
            return None  # Without a context, it would also remove values written after the read.
        return self._send(write, {CONTEXT: version} if version else {OVERWRITE: "false"}, self._keeps_siblings)

    def _keeps_siblings(self) -> bool:
        """With last-write-wins, a late attempt could replace newer values."""
        properties = self._transport.send(Request("GET", "/v1/buckets/" + _escape(self.name), {})).json()
        return bool(properties["conflict"] == "siblings")

    def _read_before_write(self, target: str, headers: dict[str, str]) -> httpx.Response | None:
        """Returns None unless R primaries responded. The node then does the read, and the write is not resent."""
        try:
            read = self._transport.send(Request("HEAD", target, headers))
        except CoterieError as error:
            if not error.status:
                raise
            return None
        primaries = sum("(" not in node for node in read.headers.get("Coterie-Replicas", "").split(","))
        return read if primaries >= int(read.headers.get("Coterie-Quorum-Met", "0").split("/")[-1]) else None

    def _replace_all(self, write: Request) -> httpx.Response | None:
        """Reads the context first, because only a write with a context can be resent."""
        read = self._read_before_write(write.target, self._headers)
        if read is None:
            response: httpx.Response | None = self._send(write, {OVERWRITE: "true"}, False)
        else:
            try:
                response = self._replace(write, self._version(read))
            except ConflictError as error:
                if error.may_have_applied:
                    raise
                # Concurrent overwrites can reach the sibling limit, which the node's own overwrite cannot.
                response = self._send(write, {OVERWRITE: "true"}, False)
        if response and (
            "Coterie-Partial" in response.headers
            or (response.request.headers.get(OVERWRITE) == "true" and "Coterie-Ignored" in response.headers)
        ):
            raise CoterieError("partial", "the write was stored, but earlier values may remain", 204, True)
        return response


class _Values(_Keys[T]):
    def __init__(self, transport: Transport, name: str, headers: dict[str, str], resend: bool, codec: Codec[T]) -> None:
        super().__init__(transport, name, headers, resend)
        self._codec = codec

    def put(self, seen: Versioned[T], value: T, *, expires: Expiry | None = None) -> Versioned[T]:
        """Replaces what `seen` saw. For a strong key, this is a compare-and-set."""
        if not isinstance(seen, Versioned):
            raise TypeError(f"put takes the result of get, not {seen!r}; overwrite takes a key")
        return self._put(seen.key, value, expires, lambda write: self._replace(write, seen.version))

    def overwrite(self, key: str, value: T, *, expires: Expiry | None = None) -> Versioned[T]:
        """Replaces whatever the key holds."""
        return self._put(key, value, expires, self._replace_all)

    def update(self, key: str, change: Callable[[T | None], T], *, expires: Expiry | None = None) -> Versioned[T]:
        """Reads, changes and writes a value. For a strong key this is atomic, and `change` may run several times."""
        conflicts = 0
        while True:
            seen = self.get(key)
            value = change(seen.value)
            try:
                return self.put(seen, value, expires=expires)
            except PreconditionFailedError as error:
                if conflicts == MAX_CONFLICTS or error.code != "precondition-failed":
                    raise
            sleep(uniform(0, 0.008 * (1 << min(conflicts, 7))))
            conflicts += 1

    def touch(self, key: str, expires: Expiry) -> bool:
        """Changes a value's expiry. Returns False if the key is missing."""
        try:
            self._send(self._request("PATCH", key, {}), _expiry_headers(expires), True)
        except CoterieError as error:
            if error.code != "not-found":
                raise
            return False
        return True

    def _put(
        self, key: str, value: T, expires: Expiry | None, send: Callable[[Request], httpx.Response | None]
    ) -> Versioned[T]:
        if value is None:
            raise TypeError(f"the new value of '{key}' is None; use delete to remove a key")
        headers = {"Content-Type": self._codec.content_type} | _expiry_headers(expires)
        written = self._written(key, value, send(self._request("PUT", key, headers, self._codec.encode(value))))
        if expires not in (None, "never") and written.expires_at is None:
            raise CoterieError("unsupported", "the node is too old, and stored the value without its expiry", 204, True)
        return written

    def _decode(self, sibling: Sibling) -> T:
        value = self._codec.decode(sibling.body)
        if value is None:
            raise ValueError("it is null")
        return value


class Bucket(_Values[T]):
    """Ordinary keys. Concurrent writes become siblings, which reads merge."""

    def __init__(
        self,
        transport: Transport,
        name: str,
        headers: dict[str, str],
        resend: bool,
        codec: Codec[T],
        merge: Callable[[T, T], T],
    ) -> None:
        super().__init__(transport, name, headers, resend, codec)
        self._merge_function = merge

    def add(self, key: str, value: T, *, expires: Expiry | None = None) -> Versioned[T]:
        """Writes a sibling without reading."""
        return self.put(Versioned(key), value, expires=expires)

    def _merge(self, first: T, second: T) -> T:
        return self._merge_function(first, second)


class StrongBucket(_Values[T]):
    """Linearizable keys. Each write has a request id, so it takes effect once, however often it is resent."""

    _route = "/v1/strong/"

    def _version(self, response: httpx.Response) -> str | None:
        # A proxy may have turned the ETag into a weak one.
        return response.headers.get("ETag", "").removeprefix("W/").strip('"') or None

    def _replace(self, write: Request, version: str | None) -> httpx.Response:
        condition = {"If-Match": f'"{version}"'} if version else {"If-None-Match": "*"}
        return self._send(write, condition | {REQUEST_ID: str(uuid4())}, True)

    def _replace_all(self, write: Request) -> httpx.Response:
        return self._send(write, {REQUEST_ID: str(uuid4())}, True)


class MapBucket(_Keys[MapValue]):
    """Maps of counters, sets, registers and flags, which merge concurrent updates by themselves."""

    def update(
        self,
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
    ) -> None:
        """Applies the changes atomically, removals first. `seen` limits the removals to what that read returned.

        `once` is True or a unique id. It makes increments count once, so the update is resent after an unknown outcome.
        """
        headers = {"Content-Type": JSON.content_type} | _expiry_headers(expires)
        if once is not False:
            headers[REQUEST_ID] = str(uuid4()) if once is True else once
            if not re.fullmatch("[A-Za-z0-9._-]{1,64}", headers[REQUEST_ID]):
                raise ValueError(f"once is {once!r}, but an id must be 1 to 64 of A-Z a-z 0-9 . _ -")
        if seen:
            if not seen.version:
                raise ValueError(f"'{seen.key}' had no value, so there is nothing to remove")
            headers[CONTEXT] = seen.version
        changes = dict(
            increment=increment, add=add, remove=remove, assign=assign, enable=enable, disable=disable, clear=clear
        )
        resend = bool(once)
        if once and not seen and (remove or disable or clear):
            # Without a context, an attempt that a frozen node runs late would remove newer additions.
            head = self._request("HEAD", key, {})
            head.headers.pop("Coterie-R", None)
            read = self._read_before_write(head.target, head.headers)
            if read is None:
                resend = False
            elif context := self._version(read):
                headers[CONTEXT] = context
            else:
                changes.update(remove=None, disable=None, clear=None)
                if not any(changes.values()):
                    return
        body = JSON.encode({name: change for name, change in changes.items() if change})
        self._send(self._request("POST", key, {}, body), headers, resend)

    def _decode(self, sibling: Sibling) -> MapValue:
        if not sibling.is_map:
            raise ConflictError("conflict", "the key has a plain value, not a map", 409)
        sections = JSON.decode(sibling.body)
        return MapValue(**{field.name: sections[field.name] for field in fields(MapValue) if field.name in sections})
