"""Codecs and results."""

from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Generic, TypeVar

from . import _json
from ._documents import Sibling

T = TypeVar("T")


@dataclass(frozen=True)
class Codec(Generic[T]):
    """Converts values to bytes and back. Whatever `decode` raises becomes a `DecodeError`.

    `JSON` and `TEXT` read text in its stored charset. With them and `BYTES`, a write that replaces a read keeps the
    stored content type. Your own codec gets the stored bytes, and always writes its own content type.
    """

    content_type: str
    encode: Callable[[T], bytes]
    decode: Callable[[bytes], T]


JSON: Codec[Any] = Codec("application/json", _json.encode, _json.decode)
TEXT: Codec[str] = Codec("text/plain; charset=utf-8", str.encode, bytes.decode)
BYTES: Codec[bytes] = Codec("application/octet-stream", lambda value: memoryview(value).tobytes(), bytes)


@dataclass(frozen=True)
class Versioned(Generic[T]):
    """What a read or write saw. `value` is None for a missing key. An ordinary key's `version` is its context.

    `partial` means that too few primaries were read: a read may miss writes, and replaced values may reappear.
    That takes a sloppy quorum or R + W <= N: otherwise the call fails.
    """

    key: str
    value: T | None = None
    version: str | None = None
    expires_at: datetime | None = None
    partial: bool = False


def with_origin(result: Versioned[T], siblings: list[Sibling]) -> Versioned[T]:
    """Remembers the stored values for a write that replaces them. A field would also show in `asdict`."""
    vars(result)["_origin"] = siblings
    return result


def origin_of(seen: Versioned[T] | None) -> list[Sibling]:
    return getattr(seen, "_origin", [])


@dataclass(frozen=True)
class Tracked(Generic[T]):
    """If `resent` is true, a write was sent again after an unknown outcome, so a reader may have seen it twice."""

    result: T
    resent: bool


@dataclass(frozen=True)
class MapValue:
    """The fields of a map."""

    counters: dict[str, int] = field(default_factory=dict)
    sets: dict[str, list[str]] = field(default_factory=dict)
    registers: dict[str, Any] = field(default_factory=dict)
    flags: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class KeyPage:
    """Pass `next` as `after` for the following page. With `partial` or `missing_regions`, keys may be missing."""

    keys: list[str]
    next: str | None
    partial: bool
    missing_regions: list[str]


@dataclass(frozen=True)
class ChangePage(Generic[T]):
    """Process `events`, and then store `cursor`. The event of a deleted key has no value."""

    events: list[Versioned[T]]
    cursor: str
    caught_up: bool


class Undecodable(Versioned[T]):
    """An entry whose `value` raises an error. The entry can still be replaced or deleted."""

    def __init__(self, key: str, version: str | None, error: Exception) -> None:
        vars(self).update(key=key, version=version, _error=error)

    @property
    def value(self) -> T:  # type: ignore[override]  # the field is read-only too
        raise vars(self)["_error"]

    def __repr__(self) -> str:
        return f"Undecodable(key={self.key!r}, version={self.version!r})"
