"""Values, codecs, and the siblings in a response."""

import json
import re
from base64 import b64decode
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Generic, NamedTuple, TypeVar

import httpx

T = TypeVar("T")


@dataclass(frozen=True)
class Codec(Generic[T]):
    """Converts values to bytes and back. Whatever `decode` raises becomes a `DecodeError`."""

    content_type: str
    encode: Callable[[T], bytes]
    decode: Callable[[bytes], T]


JSON: Codec[Any] = Codec(
    "application/json",
    lambda value: json.dumps(value, allow_nan=False, ensure_ascii=False, separators=(",", ":")).encode(),
    json.loads,
)
TEXT: Codec[str] = Codec("text/plain; charset=utf-8", str.encode, bytes.decode)
BYTES: Codec[bytes] = Codec("application/octet-stream", lambda value: memoryview(value).tobytes(), bytes)


@dataclass(frozen=True)
class Versioned(Generic[T]):
    """What a read or write saw. `value` is None for a missing key. An ordinary key's `version` is its context."""

    key: str
    value: T | None = None
    version: str | None = None
    expires_at: datetime | None = None


@dataclass(frozen=True)
class Tracked(Generic[T]):
    """If `resent` is true, a write's earlier attempt may take effect too, even after later writes or a delete."""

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


class Sibling(NamedTuple):
    body: bytes
    is_map: bool
    expires_at: str | None


MAP_TYPE = "application/vnd.coterie.map+json"


def siblings(response: httpx.Response) -> Iterator[Sibling]:
    """The values of a read. Only concurrent deletes are left out."""
    if response.status_code == 404:
        return
    if response.status_code != 300:
        yield Sibling(
            response.content, response.headers.get("Content-Type") == MAP_TYPE, response.headers.get("Coterie-Expires")
        )
        return
    document = response.content.decode()
    embedded = _embedded_json(document)
    for entry in json.loads(document)["siblings"]:
        if entry.get("deleted"):
            continue
        if "json" in entry:
            body = next(embedded).encode()
        elif "text" in entry:
            charset = re.search(r'(?i);\s*charset\s*=\s*"?([^;"\s]+)', entry["contentType"])
            body = entry["text"].encode(charset[1] if charset else "utf-8")
        else:
            body = b64decode(entry["base64"])
        yield Sibling(body, entry["contentType"] == MAP_TYPE and not entry.get("plain"), entry.get("expiresAt"))


def _embedded_json(document: str) -> Iterator[str]:
    """The text of each sibling's `json` field. Parsing and encoding it again could change its numbers."""
    depth = start = 0
    for token in re.finditer(r'"[^"\\]*(?:\\.[^"\\]*)*":?|[][{},]', document):
        if depth == 3 and token[0] == '"json":':
            start = token.end()
        elif depth == 3 and start and token[0] in ",}":
            yield document[start : token.start()]
            start = 0
        depth += (token[0] in "[{") - (token[0] in "]}")
