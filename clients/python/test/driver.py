"""Runs each line of standard input as a step of clients/scenarios.txt, and prints its result."""

import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from functools import cache
from typing import Any

import cart
from coterie import TEXT, Bucket, Coterie, CoterieError, MapValue, Options, StrongBucket, Versioned

tls_context = cache(ssl.create_default_context)  # loading the system's CAs is slow


class Driver:
    seen: Versioned[list[str]]

    def connect(self, urls: str, settings: dict[str, Any]) -> None:
        self.client = Coterie(
            *urls.split(","),
            token=settings.get("token"),
            tls=tls_context(cafile=settings.get("ca")),
            timeout=int(settings.get("timeout", 60)),
            region=settings.get("region"),
            fail_over_to_other_regions="failover" in settings,
        )

    def use(self, name: str, settings: dict[str, Any]) -> None:
        self.expires = timedelta(seconds=int(settings.pop("ttl"))) if "ttl" in settings else None
        options = Options(resend=settings.pop("resend", "") != "false", **settings)
        self.lists: Bucket[list[str]] = self.client.bucket(name, lambda a, b: sorted({*a, *b}), options=options)
        self.texts = self.client.bucket(name, lambda a, b: "|".join(sorted([a, b])), codec=TEXT)
        self.strong: StrongBucket[list[str]] = self.client.strong_bucket(name)
        self.maps = self.client.maps(name, options=options)

    def run(self, verb: str, key: str = "", *words: str) -> object:
        if verb in ("connect", "use"):
            getattr(self, verb)(key, dict(word.split("=", 1) for word in words))
            return "ok"
        bucket: Bucket[list[str]] | StrongBucket[list[str]] = self.strong if verb.startswith("strong-") else self.lists
        items = list(words)
        match verb.removeprefix("strong-"):
            case "get":
                self.seen = bucket.get(key)
                return " ".join(sorted(self.seen.value or ["missing"]))
            case "text":
                return self.texts.get(key).value
            case "put-seen":
                bucket.put(self.seen, [key], expires=self.expires)
            case "delete-seen":
                bucket.delete(self.seen)
            case "add":
                self.lists.add(key, items, expires=self.expires)
            case "overwrite":
                bucket.overwrite(key, items, expires=self.expires)
            case "update":
                with ThreadPoolExecutor() as threads:
                    list(threads.map(lambda item: bucket.update(key, lambda old: [*(old or []), item]), items))
            case "delete":
                bucket.delete(key)
            case "keys":
                return " ".join(bucket.keys(key, page_size=2))
            case "touch":
                return str(bucket.touch(key, timedelta(hours=1))).lower()
            case "expires":
                return str(bucket.get(key).expires_at is not None).lower()
            case "count":
                self.maps.update(key, increment={"n": 1}, once="once" in words, expires=self.expires)
            case "map-fill":
                self.maps.update(key, assign={"title": "Home"}, enable=["a", "b"])
            case "map-trim":
                self.maps.update(key, clear=["n"], disable=["a"], seen=self.maps.get(key))
            case "map-swap":
                self.maps.update(key, disable=["a"], enable=["c"], once=True)
            case "tracked-add":
                return str(self.lists.tracked(lambda view: view.add(key, items)).resent).lower()
            case "tracked-count":
                return str(self.maps.tracked(lambda m: m.update(key, increment={"n": 1}, once=True)).resent).lower()
            case "map":
                value = self.maps.get(key).value or MapValue()
                return " ".join([str(value.counters.get("n", 0)), *value.registers.values(), *value.flags])
            case "cart-add":
                cart.add(key, *items)
            case "cart-remove":
                cart.remove(key, *items)
            case "cart":
                return " ".join(cart.items(key))
            case _:
                raise NotImplementedError(verb)
        return "ok"


driver = Driver()
for line in sys.stdin:
    try:
        print(driver.run(*line.split()), flush=True)
    except CoterieError as error:
        print(line.strip(), error, file=sys.stderr)
        print(type(error).__name__, error.code + " unknown" * error.may_have_applied, flush=True)
