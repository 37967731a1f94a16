"""JSON that keeps its value when it is read and written back."""

import json
from collections import Counter
from contextlib import suppress
from decimal import Decimal, InvalidOperation
from typing import Any


class ExactNumber(float):
    """A number that a float would round. It computes as that float, but is written back as `text`."""

    def __init__(self, text: str) -> None:
        self.text = text


def _float(text: str) -> float:
    number = float(text)
    if len(text) <= 16 and "e" not in text and "E" not in text:
        return number  # A double keeps any 15 digits.
    with suppress(InvalidOperation):
        if repr(number) == text or Decimal(repr(number)) == Decimal(text):
            return number
    return ExactNumber(text)


_DECODER = json.JSONDecoder(parse_float=_float)
_PLAIN_TYPES = frozenset({str, int, float, bool, type(None)})
_ENCODER = json.JSONEncoder(allow_nan=False, ensure_ascii=False, separators=(",", ":"))


def _reject_duplicates(fields: list[tuple[str, Any]]) -> None:
    if len(dict(fields)) < len(fields):
        name = Counter(name for name, _ in fields).most_common(1)[0][0]
        raise ValueError(f"it has the field {name!r} twice, and only the last was read")


_DUPLICATE_FINDER = json.JSONDecoder(object_pairs_hook=_reject_duplicates)


def decode(body: bytes) -> Any:
    return _DECODER.decode(_source(body))


def decode_at(text: str, start: int) -> tuple[Any, int]:
    """Returns the value that begins at `start`, and its end."""
    return _DECODER.raw_decode(text, start)


def require_unique_fields(body: bytes) -> None:
    _DUPLICATE_FINDER.decode(_source(body))


def _source(body: bytes | str) -> str:
    # json.loads would accept encoded surrogates, which are not valid UTF-8.
    if isinstance(body, str):
        return body
    return body.decode("utf-8" if body[:2] == b'{"' else json.detect_encoding(body))  # The detection is slow.


def encode(value: Any) -> bytes:
    # A lone surrogate becomes the JSON escape that it was read from.
    return _text(value).encode(errors="backslashreplace")


def _text(value: Any) -> str:
    if not _has_exact_number(value):
        return _ENCODER.encode(value)
    if isinstance(value, dict):
        return "{" + ",".join(f"{_ENCODER.encode(name)}:{_text(item)}" for name, item in value.items()) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(_text, value)) + "]"
    if isinstance(value, Decimal) and not value.is_finite():
        raise ValueError(f"{value} is not a JSON number")
    return value.text if isinstance(value, ExactNumber) else str(value)


def _has_exact_number(value: Any) -> bool:
    """Also rejects the keys that the encoder would turn into strings."""
    if isinstance(value, dict):
        for name in value:
            if not isinstance(name, str):
                raise TypeError(f"the dict key {name!r} must be a str, because JSON would return it as one")
        value = value.values()
    elif not isinstance(value, (list, tuple)):
        return isinstance(value, (ExactNumber, Decimal))
    for item in value:
        if type(item) not in _PLAIN_TYPES and _has_exact_number(item):
            return True
    return False
