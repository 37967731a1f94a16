"""The Python program of ClientsExperiment. It runs in the repository's root."""

import asyncio
import http.client
import json
import sys
import time
from importlib.util import find_spec
from typing import Callable, Optional

sys.path.insert(0, "clients/python")
from coterie import AsyncCoterie, Coterie  # noqa: E402

url, rounds, count, value = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), json.loads(sys.argv[4])
coterie = Coterie(url)
bucket = coterie.bucket("python", merge=lambda a, b: a)
previous = bucket.overwrite("key", value)
connection = http.client.HTTPConnection(url.removeprefix("http://"))


def bare(method: str, headers: dict[str, str], body: Optional[bytes] = None) -> bytes:
    connection.request(method, "/v1/kv/python/bare", body, headers)
    return connection.getresponse().read()


def put() -> None:
    global previous
    previous = bucket.put(previous, value)


def batch() -> object:
    requests = coterie.batch()
    results = [requests.get(bucket, "key") for _ in range(100)]
    requests.flush()
    return [result.get().value for result in results]


async def get_concurrently(calls_each: int) -> None:
    async with AsyncCoterie(url) as client:
        shared = client.bucket("python", merge=lambda a, b: a)

        async def caller() -> None:
            for _ in range(calls_each):
                await shared.get("key")

        await asyncio.gather(*(caller() for _ in range(64)))


def measure(name: str, calls: int, keys_per_call: int, call: Callable[[], object]) -> None:
    before = time.process_time()
    for _ in range(calls):
        call()
    print(f"{name},{(time.process_time() - before) * 1e6 / calls / keys_per_call}")


for _ in range(rounds):
    measure("bare put", count, 1, lambda: bare("PUT", {"Coterie-Overwrite": "true"}, json.dumps(value).encode()))
    measure("put", count, 1, put)
    measure("bare get", count, 1, lambda: json.loads(bare("GET", {})))
    measure("get", count, 1, lambda: bucket.get("key").value)
    measure("each get of a batch", count // 10, 100, batch)
    if find_spec("aiohttp"):
        measure("each get of 64 callers", 1, 64 * (count // 8), lambda: asyncio.run(get_concurrently(count // 8)))
