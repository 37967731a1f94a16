"""Extracts the exact bytes of values from a node's responses."""

import codecs
import json
import re
from base64 import b64decode
from collections import deque
from collections.abc import Iterator
from typing import Any, NamedTuple

from ._errors import CoterieError
from ._json import decode_at
from ._response import Response

Document = dict[str, Any]

MAP_TYPE = "application/vnd.coterie.map+json"
CHARSET = re.compile(r'(?i);\s*charset\s*=\s*"?([^;"\s]+)"?')
_JSON_FIELD = '"json":'
_TOKEN = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"|[][{},]')


class Sibling(NamedTuple):
    body: bytes
    is_map: bool
    expires_at: str | None
    content_type: str
    parsed: Any = None  # what the JSON codec returns for the body, if that is known


class _Embedded:
    """A `json` field. Finding its end has parsed it, so the JSON codec need not do that again."""

    __slots__ = "text", "parsed"

    def __init__(self, text: str, parsed: Any) -> None:
        self.text = text
        self.parsed = parsed


class Parser:
    """Parses documents, one at a time. Their `json` fields keep their exact text, which only a codec interprets."""

    def __init__(self) -> None:
        values: deque[_Embedded] = deque()
        self._values = values
        # Each value is replaced with NaN, which a node writes nowhere else.
        self._decoder = json.JSONDecoder(parse_constant=lambda _: values.popleft())

    def parse(self, body: bytes, field: str, is_write: bool = False) -> Document:
        """The document must have `field`."""
        self._values.clear()
        try:
            document = self._decoder.decode(self._without_values(body.decode()))
        except (ValueError, IndexError):
            document = None
        if not isinstance(document, dict) or field not in document:
            raise CoterieError("bad-response", f"the response is not a Coterie document with '{field}'", 200, is_write)
        return document

    def _without_values(self, text: str) -> str:
        parts, end = [], 0
        while (found := text.find(_JSON_FIELD, end)) >= 0:
            start = found + len(_JSON_FIELD)
            parts.append(text[end:start])
            parsed, end = _value_at(text, start)
            self._values.append(_Embedded(text[start:end], parsed))
        parts.append(text[end:])
        return "NaN".join(parts)


def parse(body: bytes, field: str, is_write: bool = False) -> Document:
    return Parser().parse(body, field, is_write)


def _value_at(text: str, start: int) -> tuple[Any, int]:
    """Returns a field's value, or None if that is left to the codec, and the end of the field."""
    try:
        parsed, end = decode_at(text, _after_space(text, start))
        return parsed, _after_space(text, end)
    except (ValueError, RecursionError):
        pass  # A value beyond Python's limits must not fail the other values.
    depth = 0
    for token in _TOKEN.finditer(text, start):
        if depth == 0 and token[0] in ",}":
            return None, token.start()
        depth += (token[0] in "[{") - (token[0] in "]}")
    return None, len(text)


def _after_space(text: str, position: int) -> int:
    while text[position] in " \t\r\n":
        position += 1
    return position


def response_siblings(response: Response) -> Iterator[Sibling]:
    if response.status_code == 300:
        yield from entry_siblings(parse(response.content, "siblings"))
    elif response.status_code != 404:
        kind = response.headers.get("Content-Type", "")
        yield Sibling(response.content, kind == MAP_TYPE, response.headers.get("Coterie-Expires"), kind)


def entry_siblings(entry: Document) -> Iterator[Sibling]:
    """The values of an ordinary or a strong key. Only deletes are left out."""
    for value in entry.get("siblings", [entry] if "contentType" in entry else []):
        if not value.get("deleted"):
            is_map = value["contentType"] == MAP_TYPE and not value.get("plain")
            parsed = None
            if embedded := value.get("json"):
                # A transaction can read an entry again, and its function may have changed the first result.
                body, parsed, embedded.parsed = embedded.text.encode(), embedded.parsed, None
            else:
                body = _body(value)
            yield Sibling(body, is_map, value.get("expiresAt"), value["contentType"], parsed)


def text_of(sibling: Sibling) -> str:
    """Decodes a value by the charset that its content type names."""
    charset = _charset(sibling.content_type)
    # Without a byte order mark, these are big-endian, whereas Python assumes the machine's order.
    if charset in ("utf-16", "utf-32") and not sibling.body.startswith(
        ("\ufeff".encode(charset + "-le"), "\ufeff".encode(charset + "-be"))
    ):
        charset += "-be"
    return sibling.body.decode(charset)


def _charset(content_type: str) -> str:
    named = CHARSET.search(content_type)
    return codecs.lookup(named[1]).name if named else "utf-8"


def _body(value: Document) -> bytes:
    if "text" not in value:
        return b64decode(value["base64"])
    charset = _charset(value["contentType"])
    # A node sends text only if Java encodes it to the stored bytes, and Java's byte order differs from Python's.
    mark, charset = {"utf-16": ("\ufeff", "utf-16-be"), "utf-32": ("", "utf-32-be")}.get(charset, ("", charset))
    return str(value["text"] and mark + value["text"]).encode(charset)
