"""Extracts the exact bytes of values from a node's responses."""

import codecs
import json
import re
from base64 import b64decode
from collections.abc import Iterator
from typing import Any, NamedTuple

import httpx

from ._errors import CoterieError

Document = dict[str, Any]

MAP_TYPE = "application/vnd.coterie.map+json"
_JSON_FIELD = '"json":'
_TOKEN = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"|[][{},]')


class Sibling(NamedTuple):
    body: bytes
    is_map: bool
    expires_at: str | None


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


def response_siblings(response: httpx.Response) -> Iterator[Sibling]:
    if response.status_code == 300:
        yield from entry_siblings(parse(response.content, "siblings"))
    elif response.status_code != 404:
        headers = response.headers
        yield Sibling(response.content, headers.get("Content-Type") == MAP_TYPE, headers.get("Coterie-Expires"))


def entry_siblings(entry: Document) -> Iterator[Sibling]:
    """The values of an ordinary or a strong key. Only deletes are left out."""
    for value in entry.get("siblings", [entry] if "contentType" in entry else []):
        if not value.get("deleted"):
            is_map = value["contentType"] == MAP_TYPE and not value.get("plain")
            yield Sibling(_body(value), is_map, value.get("expiresAt"))


def _body(value: Document) -> bytes:
    if "json" in value:
        return str(value["json"]).encode()
    if "text" not in value:
        return b64decode(value["base64"])
    named = re.search(r'(?i);\s*charset\s*=\s*"?([^;"\s]+)', value["contentType"])
    charset = codecs.lookup(named[1]).name if named else "utf-8"
    # A node sends text only if Java encodes it to the stored bytes, and Java's byte order differs from Python's.
    mark, charset = {"utf-16": ("\ufeff", "utf-16-be"), "utf-32": ("", "utf-32-be")}.get(charset, ("", charset))
    return str(value["text"] and mark + value["text"]).encode(charset)
