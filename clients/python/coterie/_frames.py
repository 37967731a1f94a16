"""The format of shared requests. A frame is a line with a JSON array of entries, followed by their bodies."""

import json
from collections.abc import Iterator, Mapping
from typing import Any

from ._connections import Exchange
from ._response import Response

MULTIPLEX = "application/vnd.coterie.multiplex"
MAX_LINE_BYTES = 4 << 20  # A context has up to 24 KiB.
MAX_RESULT_BYTES = 1 << 20  # A node leaves out keys of over 32 KiB.

Headers = tuple[tuple[str, str], ...]

_OF_WRITES = {"coterie-context", "coterie-overwrite", "coterie-attempt"}
_ENTRY_HEADERS = {
    "GET": {"coterie-context"},
    "DELETE": _OF_WRITES,
    "PUT": _OF_WRITES | {"content-type", "coterie-ttl", "coterie-expires"},
}
# These are about one key or one body, so the outer request cannot have them.
_NOT_OUTER = frozenset(
    _ENTRY_HEADERS["PUT"]
    | {"accept", "range", "content-encoding", "content-length", "transfer-encoding"}
    | {"coterie-explain", "coterie-fence", "coterie-request-id"}
    | {"if-match", "if-none-match", "if-modified-since", "if-unmodified-since", "if-range"}
)


def split(exchange: Exchange) -> tuple[Headers, str] | None:
    """Returns the outer request's headers and the entry's JSON, or None if the format cannot express the request."""
    headers, fields = exchange.headers, f',"length":{len(exchange.body)}' if exchange.body else ""
    if not _NOT_OUTER.isdisjoint(headers):
        headers = headers.copy()
        for name in _NOT_OUTER.intersection(headers):
            value = headers.pop(name)
            if name not in _ENTRY_HEADERS[exchange.method] or not (value.isascii() and value.isprintable()):
                return None
            fields += f',"{name}":{json.dumps(value)}'
    path = exchange.target.removeprefix(exchange.address.prefix)  # It is percent-encoded, so JSON needs no escapes.
    return tuple(headers.items()), f'{{"method":"{exchange.method}","path":"{path}"{fields}}}'


def frame(entries: list[str], bodies: list[bytes]) -> bytes:
    return b"".join([f"[{','.join(entries)}]\n".encode(), *bodies])


def malformed(reason: str) -> ConnectionError:
    return ConnectionError(f"the response to a shared request {reason}")


class _ResultHeaders(Mapping[str, str]):
    """Cheaper to create than a `CIMultiDict`. The names in `fields` are in lower case."""

    __slots__ = ("_fields",)

    def __init__(self, fields: dict[str, str]) -> None:
        self._fields = fields

    def get(self, name: str, default: Any = None) -> Any:
        return self._fields.get(name.lower(), default)

    def __contains__(self, name: Any) -> bool:
        return name.lower() in self._fields

    def __getitem__(self, name: str) -> str:
        return self._fields[name.lower()]

    def __iter__(self) -> Iterator[str]:
        return iter(self._fields)

    def __len__(self) -> int:
        return len(self._fields)


class Results:
    """Parses the response to `count` entries, in pieces of any size."""

    def __init__(self, count: int, outer: Mapping[str, str]) -> None:
        self.missing = set(range(count))
        self._outer = {name.lower(): value for name, value in outer.items() if name.lower().startswith("coterie-")}
        self._rest = b""
        self._announced: list[Any] = []  # the entries whose bodies follow, last first

    def feed(self, piece: bytes) -> Iterator[tuple[int, Response]]:
        """Yields each complete result with its index, or raises a `ConnectionError`."""
        data, start = self._rest + piece, 0
        while True:
            while self._announced:
                index, status, length, headers = self._announced[-1]
                if start + length > len(data):
                    self._rest = data[start:]
                    return
                if index not in self.missing:
                    raise malformed("has an unknown or repeated index")
                self.missing.remove(index)
                self._announced.pop()
                yield index, Response(status, headers, data[start : start + length])
                start += length
            if (end := data.find(b"\n", start, start + MAX_LINE_BYTES)) < 0:
                if len(data) - start >= MAX_LINE_BYTES:
                    raise malformed("has a line that is too long")
                self._rest = data[start:]
                return
            self._announced, start = self._parse(data[start:end]), end + 1

    def _parse(self, line: bytes) -> list[Any]:
        try:
            entries = json.loads(line)
            if not isinstance(entries, list) or not entries:
                raise ValueError("no entries")
            return [self._entry(fields) for fields in reversed(entries)]
        except (ValueError, TypeError, KeyError, AttributeError, RecursionError) as cause:
            raise malformed("has an invalid frame") from cause

    def _entry(self, fields: dict[str, Any]) -> tuple[int, int, int, Mapping[str, str]]:
        index, status, length = fields.pop("index"), fields.pop("status"), fields.pop("length", 0)
        if not (type(index) is type(status) is type(length) is int and 200 <= status < 600):
            raise ValueError("invalid numbers")
        if not 0 <= length <= MAX_RESULT_BYTES:
            raise ValueError("invalid length")
        headers = self._outer.copy()
        for name, value in fields.items():
            if type(value) is str:
                headers[name] = value
        return index, status, length, _ResultHeaders(headers)
