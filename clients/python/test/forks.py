"""Uses clients in forked processes. Arguments: the URLs of a cluster, then a TLS node's URL, CA file and token."""

import os
import signal
import ssl
import sys
import traceback
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from typing import Any
from unittest import TestCase

from coterie import Coterie, CoterieError, MapValue, Options

TIMEOUT = 180
KEYS = [f"k{number}" for number in range(4)]
test = TestCase()


def start(task: Callable[[], object]) -> int:
    if child := os.fork():
        return child
    signal.alarm(TIMEOUT)  # ends a deadlock
    try:
        task()
    except BaseException:
        traceback.print_exc()
        os._exit(1)
    os._exit(0)


def join(*children: int) -> None:
    test.assertEqual({os.waitpid(child, 0)[1] for child in children}, {0})


def each_process_gets_its_own_responses(client: Coterie) -> None:
    maps = client.maps(f"forks-{os.getpid()}", options=Options(w="all"))

    def read(key: str) -> None:
        test.assertEqual(maps.get(key).value, MapValue(flags=[key]))

    def work(generations: int) -> None:
        with ThreadPoolExecutor() as threads:
            list(threads.map(read, KEYS))
        # Equal request ids would count only once.
        maps.update("total", increment={"n": 1}, once=True)
        if generations > 1:
            join(start(partial(work, generations - 1)))
        client.close()

    for key in KEYS:
        maps.update(key, enable=[key], once=True)
    join(start(client.close), *[start(partial(work, 2)) for _ in range(3)])
    test.assertEqual(maps.get("total").value, MapValue(counters={"n": 6}))
    client.close()
    join(start(lambda: test.assertRaisesRegex(CoterieError, "closed", maps.get, "k")))


def idle_socket(client: Any) -> Any:
    [[connection]] = client._transport.state().io._pool._idle.values()
    return connection.http.sock


def the_parents_connection_survives(client: Coterie) -> None:
    read = partial(client.maps("forks").get, "k")
    read()
    socket = idle_socket(client)

    def work() -> None:
        read()
        test.assertIsNot(idle_socket(client), socket)
        client.close()

    join(start(work))
    socket.setblocking(False)
    test.assertRaises(ssl.SSLWantReadError, socket.recv, 1)  # still open, with nothing to read
    read()


def a_child_ignores_held_locks_and_pending_probes(client: Coterie) -> None:
    state: Any = client._transport.state()
    with ExitStack() as held:
        held.enter_context(state.io._pool._lock)
        held.enter_context(state.io._timer._lock)
        held.enter_context(state.hedges._lock)
        for node in state.nodes._nodes:
            held.enter_context(node._lock)
            node._probe = Future()
        join(start(lambda: client.maps("forks").get("k")))


def a_child_stays_in_the_region(client: Coterie) -> None:
    nodes = client._transport.state().nodes
    nodes._first_used = nodes._nodes[0]
    nodes._first_used.region = "east"
    join(start(lambda: test.assertRaisesRegex(CoterieError, "only the region 'east'", client.maps("forks").get, "k")))


urls, secure_url, ca, token = sys.argv[1:]
plain = partial(Coterie, *urls.split(","), timeout=TIMEOUT)
secure = partial(Coterie, secure_url, tls=ssl.create_default_context(cafile=ca), token=token, timeout=TIMEOUT)
each_process_gets_its_own_responses(secure())
the_parents_connection_survives(secure(direct_routing=False))  # Fetching the ring could open a second connection.
each_process_gets_its_own_responses(plain())
a_child_ignores_held_locks_and_pending_probes(plain())
a_child_stays_in_the_region(plain())
