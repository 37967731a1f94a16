"""JSON whose numbers keep their value when they are read and written back."""

import json
from contextlib import suppress
from decimal import Decimal, InvalidOperation
from typing import Any


class ExactNumber(float):
    """A number that a float would round. It computes as that float, but is written back as `text`."""

    def __init__(self, text: str) -> None:
        self.text = text


def _float(text: str) -> float:
    number = float(text)
    with suppress(InvalidOperation):
        if repr(number) == text or Decimal(repr(number)) == Decimal(text):
            return number
    return ExactNumber(text)


_DECODER = json.JSONDecoder(parse_float=_float)
_ENCODER = json.JSONEncoder(allow_nan=False, ensure_ascii=False, separators=(",", ":"))


def decode(body: bytes) -> Any:
    # json.loads would accept encoded surrogates, which are not valid UTF-8.
    return _DECODER.decode(body if isinstance(body, str) else body.decode(json.detect_encoding(body)))


def encode(value: Any) -> bytes:
    # A lone surrogate becomes the JSON escape that it was read from.
    return _text(value).encode(errors="backslashreplace")


def _text(value: Any) -> str:
    if not _has_exact_number(value):
        return _ENCODER.encode(value)
    if isinstance(value, dict):
        # The encoder converts or rejects names that are not strings.
        return "{" + ",".join(_ENCODER.encode({name: 0})[1:-2] + _text(item) for name, item in value.items()) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(_text, value)) + "]"
    if isinstance(value, Decimal) and not value.is_finite():
        raise ValueError(f"{value} is not a JSON number")
    return value.text if isinstance(value, ExactNumber) else str(value)


def _has_exact_number(value: Any) -> bool:
    if isinstance(value, (dict, list, tuple)):
        return any(map(_has_exact_number, value.values() if isinstance(value, dict) else value))
    return isinstance(value, (ExactNumber, Decimal))
