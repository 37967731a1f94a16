"""What is read and written back is unchanged, or the call fails. So is what is written and read back."""

import json
from collections import OrderedDict
from datetime import date, datetime
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from math import copysign, inf, nan
from random import Random
from threading import Thread
from typing import Any
from unittest import TestCase, main
from unittest.mock import patch

from coterie import BYTES, JSON, TEXT, Codec, Coterie, DecodeError, Versioned

SEEDS = range(400)
NAMES = ["a", "b", "1", "", "\\u0061", "\\ud800"]
SOURCES = r"""0 -0 -0.0 1.50 1e3 0.1 9007199254740993 0.1234567890123456789012 1e400 1e-400 NaN -Infinity true null
"" "7" "é😀" "\ud800" "\ufeff" "\u0000" "2040-01-02T03:04:05Z"
""".split()
VALUES: list[Any] = [
    0,
    -0.0,
    0.1,
    2**70,
    1e300,
    nan,
    inf,
    True,
    None,
    "",
    "é😀",
    "\ud800",
    "\ufeff",
    Decimal("0.1") ** 30,
]
OTHERS: list[Any] = [b"a", bytearray(1), {1}, date.min, datetime.min, Decimal("NaN"), 1j, range(1)]
KEYS = ["a", "1", "true", "\ud800", "", "b", 1, True, None, 0.5, (1,)]


class OneValue(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    stored = "", b""

    def do_GET(self) -> None:
        kind, body = self.stored
        headers = (
            f"HTTP/1.1 200 OK\r\nCoterie-Cluster: c\r\nContent-Type: {kind}\r\nContent-Length: {len(body)}\r\n\r\n"
        )
        self.wfile.write(headers.encode() + body)

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

    def do_PUT(self) -> None:
        OneValue.stored = self.headers["Content-Type"], self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.1 204 No Content\r\nCoterie-Cluster: c\r\n\r\n")


server = ThreadingHTTPServer(("127.0.0.1", 0), OneValue)
Thread(target=server.serve_forever, daemon=True).start()
client = Coterie(f"http://127.0.0.1:{server.server_port}", timeout=600)


def rewrite(codec: Codec[Any], kind: str, body: bytes) -> tuple[str, bytes]:
    OneValue.stored = kind, body
    bucket = client.strong_bucket("b", codec=codec)
    written = bucket.update("k", lambda value: value)
    bucket.put(written, written.value)
    return OneValue.stored


def entries(codec: Codec[Any], *sources: str) -> list[Versioned[Any]]:
    """Reads the values with a range, and again with a batch."""
    sibling = '{"status":200,"key":"k","siblings":[{"contentType":"application/json","json":%s}]}'
    documents, bucket, batch = [sibling % each for each in sources], client.bucket("b", codec=codec), client.batch()
    OneValue.stored = "", ('{"keys":[%s]}' % ",".join(documents)).encode()
    listed = list(bucket.range())
    OneValue.stored = "", "\n".join(documents).encode()
    results = [batch.get(bucket, "k") for _ in sources]
    batch.flush()
    return listed + [result.get() for result in results]


def source(random: Random, depth: int = 0) -> str:
    kind = random.randrange(5) if depth else 0
    if kind > 1 or depth == 3:
        return random.choice(SOURCES)
    items = [source(random, depth + 1) for _ in range(random.randrange(4))]
    if kind:
        return f"[{','.join(items)}]"
    return "{" + ",".join(f'"{random.choice(NAMES)}" : {item}' for item in items) + "}"


def value(random: Random, depth: int = 0) -> Any:
    kind = random.randrange(8 if depth else 4)
    if kind > 3 or depth == 3:
        return random.choice(OTHERS if random.randrange(10) == 0 else VALUES)
    items = [value(random, depth + 1) for _ in range(random.randrange(4))]
    if kind < 2:
        return tuple(items) if kind else items
    return (dict if kind == 2 else OrderedDict)((random.choice(KEYS), item) for item in items)


def exact(body: bytes) -> object:
    return json.loads(body, parse_float=Decimal, object_pairs_hook=tuple)


def normal(item: Any) -> object:
    """A tuple is a JSON array, and a Decimal a JSON number."""
    if isinstance(item, dict):
        return {key: normal(each) for key, each in item.items()}
    if isinstance(item, (list, tuple)):
        return [normal(each) for each in item]
    if isinstance(item, (float, Decimal)):
        return Decimal(getattr(item, "text", str(item))), copysign(1, item)
    return type(item), item


class RoundTrips(TestCase):
    def test_json_is_written_back_unchanged_or_not_at_all(self) -> None:
        rewritten = 0
        for seed in SEEDS:
            random = Random(seed)
            stored = source(random).encode(random.choice(["utf-8", "utf-8-sig", "utf-16"]))
            try:
                kind, written = rewrite(JSON, "application/geo+json", stored)
            except (DecodeError, ValueError):
                self.assertEqual(OneValue.stored[1], stored, seed)
                continue
            rewritten += 1
            self.assertEqual((exact(written), kind), (exact(stored), "application/geo+json"), seed)
        self.assertGreater(rewritten, len(SEEDS) / 3)

    def test_a_value_in_a_document_is_read_as_it_is_alone(self) -> None:
        sources = [" " * (seed % 3) + source(Random(seed)) + "\t" * (seed % 2) for seed in SEEDS]
        self.assertEqual([entry.value for entry in entries(TEXT, *sources)], 2 * sources)
        alone = [JSON.decode(each.encode()) for each in sources]
        self.assertEqual(repr(normal([entry.value for entry in entries(JSON, *sources)])), repr(normal(2 * alone)))

    def test_a_value_in_a_document_is_parsed_once(self) -> None:
        numbers: list[str] = []
        with patch("coterie._json._DECODER", json.JSONDecoder(parse_float=numbers.append)) as decoder:
            with patch.object(decoder, "decode", None):
                self.assertEqual([entry.value for entry in entries(JSON, "[0.5]", " [1.5] ")], [[None]] * 4)
        self.assertEqual(numbers, 2 * ["0.5", "1.5"])

    def test_a_value_beyond_the_limits_of_python_fails_alone(self) -> None:
        for odd in "9" * 5000, "null", "[" * 200_000 + "]" * 200_000:
            first, second = entries(JSON, odd, "[1]")[:2]
            self.assertRaises(DecodeError, lambda: first.value)
            self.assertEqual((second.value, entries(TEXT, odd)[0].value), ([1], odd))

    def test_a_value_is_read_back_unchanged_or_not_written(self) -> None:
        written = 0
        for seed in range(10 * len(SEEDS)):
            original = value(Random(seed))
            try:
                body = JSON.encode(original)
            except (TypeError, ValueError):
                continue
            written += 1
            self.assertEqual(normal(JSON.decode(body)), normal(original), seed)
        self.assertGreater(written, 3 * len(SEEDS))

    def test_text_is_read_in_its_charset_and_written_back_unchanged(self) -> None:
        for seed in SEEDS[:100]:
            random = Random(seed)
            charset = random.choice(["utf-8", "utf-16", "utf-16le", "utf-16be", "iso-8859-1", "windows-1252"])
            characters = random.choices("aé€😀\ufeff\ufffd\0\x80\r", k=random.randrange(5))
            text = "".join(each for each in characters if each.encode(charset, "ignore"))
            stored = f"text/html; charset={charset}", text.encode(charset)
            self.assertEqual(rewrite(TEXT, *stored), ("text/html; charset=utf-8", text.encode()), seed)
            self.assertEqual(rewrite(BYTES, *stored), stored, seed)


main(warnings="ignore")
