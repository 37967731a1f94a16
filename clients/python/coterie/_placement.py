"""Computes a request's partition as the nodes do. The hash is part of their disk format, so it never changes."""

import re
from struct import iter_unpack
from urllib.parse import unquote_to_bytes

_KEY = re.compile(r"/v1/(?:kv|strong)/([^/?]+)(?:/([^?]+)|\?(?:.*&)?prefix=([^&]+))")

_MASK = 2**64 - 1
_PRIME_1 = 0x9E3779B185EBCA87
_PRIME_2 = 0xC2B2AE3D27D4EB4F
_PRIME_3 = 0x165667B19E3779F9
_PRIME_4 = 0x85EBCA77C2B2AE63
_PRIME_5 = 0x27D4EB2F165667C5


def partition_of(target: str, partitions: int) -> int | None:
    """Returns None unless the request is for one key or one collection."""
    if not (match := _KEY.match(target)):
        return None
    bucket, key, prefix = match.groups()
    bucket, name = unquote_to_bytes(bucket), unquote_to_bytes(key or prefix)
    if not key:
        name = unquote_to_bytes(name)  # A parameter spells a key as a listing does.
    if bucket.endswith(b"@") and b"/" in name:
        name = name.partition(b"/")[0]
    elif not key:
        return None
    return (xxh64(bucket + b"\0" + name) >> 32) * partitions >> 32


def xxh64(data: bytes) -> int:
    """XXH64 with the seed 0. A compiled library would save a few microseconds, but lags behind new Pythons."""
    size = len(data)
    stripes, words = size & ~31, size & ~7
    state = (_merge_stripes(data[:stripes]) if stripes else _PRIME_5) + size & _MASK
    for (word,) in iter_unpack("<Q", data[stripes:words]):
        state = _rotate(state ^ _round(0, word), 27) * _PRIME_1 + _PRIME_4 & _MASK
    if size & 4:
        state ^= int.from_bytes(data[words : words + 4], "little") * _PRIME_1 & _MASK
        state = _rotate(state, 23) * _PRIME_2 + _PRIME_3 & _MASK
    for byte in data[size & ~3 :]:
        state = _rotate(state ^ byte * _PRIME_5 & _MASK, 11) * _PRIME_1 & _MASK
    state = (state ^ state >> 33) * _PRIME_2 & _MASK
    state = (state ^ state >> 29) * _PRIME_3 & _MASK
    return state ^ state >> 32


def _merge_stripes(data: bytes) -> int:
    lanes = [_PRIME_1 + _PRIME_2, _PRIME_2, 0, -_PRIME_1]
    for stripe in iter_unpack("<4Q", data):
        lanes = list(map(_round, lanes, stripe))
    state = sum(map(_rotate, lanes, (1, 7, 12, 18)))
    for lane in lanes:
        state = (state ^ _round(0, lane)) * _PRIME_1 + _PRIME_4 & _MASK
    return state


def _round(lane: int, word: int) -> int:
    return _rotate(lane + word * _PRIME_2 & _MASK, 31) * _PRIME_1 & _MASK


def _rotate(value: int, bits: int) -> int:
    """Leaves bits above the 64th, which the caller masks after its multiplication."""
    return value << bits | value >> 64 - bits
