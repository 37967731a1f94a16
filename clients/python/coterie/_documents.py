"""Extracts the exact bytes of values from a node's responses."""

import codecs
import json
import re
from base64 import b64decode
from collections.abc import Iterator
from typing import Any, NamedTuple

from ._errors import CoterieError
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


def parse(body: bytes, field: str, is_write: bool = False) -> Document:
    """Parses a document that must have `field`. Each `json` field becomes its text, which only a codec interprets."""
    try:
        document = json.loads("".join(_quote_values(body.decode())))
    except ValueError:
        document = None
    if not isinstance(document, dict) or field not in document:
        raise CoterieError("bad-response", f"the response is not a Coterie document with '{field}'", 200, is_write)
    return document


def _quote_values(text: str) -> Iterator[str]:
    end = 0
    while (found := text.find(_JSON_FIELD, end)) >= 0:
        start = found + len(_JSON_FIELD)
        yield text[end:start]
        end, depth = len(text), 0
        for token in _TOKEN.finditer(text, start):
            if depth == 0 and token[0] in ",}":
                end = token.start()
                break
            depth += (token[0] in "[{") - (token[0] in "]}")
        yield json.dumps(text[start:end])
    yield text[end:]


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
            yield Sibling(_body(value), is_map, value.get("expiresAt"), value["contentType"])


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
    if "json" in value:
        return str(value["json"]).encode()
    if "text" not in value:
        return b64decode(value["base64"])
    charset = _charset(value["contentType"])
    # A node sends text only if Java encodes it to the stored bytes, and Java's byte order differs from Python's.
    mark, charset = {"utf-16": ("\ufeff", "utf-16-be"), "utf-32": ("", "utf-32-be")}.get(charset, ("", charset))
    return str(value["text"] and mark + value["text"]).encode(charset)
