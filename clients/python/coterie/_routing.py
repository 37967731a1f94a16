"""Finds a replica for a request (DeCandia et al., "Dynamo", SOSP 2007, §6.4).

The ring only selects a node, which routes the request by its own ring, so a stale copy costs a hop.
"""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from math import inf
from threading import Lock
from time import monotonic
from typing import Any

from ._arguments import query
from ._connections import Address
from ._io import IO
from ._nodes import LOG, PROBE_INTERVAL, Node, NodeSelector
from ._placement import partition_of
from ._request import Request
from ._response import Response

# Times are in seconds.
MAX_RING_AGE = 10
MIN_RING_AGE = 1
RARE_INTERVAL = 60  # for what may never work: an address behind a proxy, or a ring that the caller may not read

Send = Callable[[Request], Awaitable[Response]]


class Router:
    """Requests trigger the fetches and the probes, but never wait for them."""

    def __init__(self, given: Sequence[Node], selector: NodeSelector, io: IO, send: Send, is_forced: bool) -> None:
        """Unless it `is_forced`, it routes only once a given URL has turned out to be a member's own address."""
        self._may_leave_urls = is_forced
        self._given = {node.address: node for node in given}
        self._scheme = "https" if any(node.address.scheme == "https" for node in given) else "http"
        self._selector = selector
        self._io = io
        self._send = send
        self._is_fetching = Lock()
        self._fetched_at = -inf
        self._has_failed = False
        self._epoch = ""
        self._source: object = None  # what the replicas were computed from
        self._members: dict[Address, Node] = {}
        self._region: str | None = None
        self._replicas: list[list[Node]] = []  # by partition
        self._complete_replicas: list[Node] = []  # those of every partition

    def replica(self, target: str, is_shared_read: bool = False) -> Node | None:
        """Returns the first healthy replica. The first of all is a primary for every N, and proposes a strong key.

        A read that may share a request prefers a replica for which other calls are already waiting. The first of
        those has chosen by its key, so the load stays even.
        """
        if not (replicas := self._replicas):
            return None
        # A node that has all keys saves the hash.
        if is_shared_read and (node := self._collecting(self._complete_replicas)):
            return node
        if (partition := partition_of(target, len(replicas))) is None:
            return None
        if is_shared_read and (node := self._collecting(replicas[partition])):
            return node
        for node in replicas[partition]:
            if self._is_usable(node):
                return node
            node.probe(RARE_INTERVAL if node.region is None else PROBE_INTERVAL)
        return None

    def _collecting(self, nodes: list[Node]) -> Node | None:
        for node in nodes:
            if self._io.is_collecting(node.url, node.address) and self._is_usable(node):
                return node
        return None

    def _is_usable(self, node: Node) -> bool:
        """Only a node of the expected cluster names its region to a probe."""
        return node.region == self._region and node.is_healthy()

    def on_response(self, request: Request, response: Response) -> None:
        """Fetches the ring, with this request's access token, if it is old or has another epoch."""
        epoch = response.headers.get("Coterie-Epoch")
        if epoch is None and "Coterie-Version" not in response.headers:
            return  # It is about neither an ordinary nor a strong key.
        max_age = RARE_INTERVAL if self._has_failed else MAX_RING_AGE if epoch in (None, self._epoch) else MIN_RING_AGE
        if monotonic() - self._fetched_at >= max_age and self._is_fetching.acquire(blocking=False):
            headers = {
                name: value for name, value in request.headers.items() if name in ("Authorization", "User-Agent")
            }
            try:
                self._io.spawn(lambda: self._refresh(headers))
            except RuntimeError:  # No thread can start, which must not fail a call that has succeeded.
                self._on_refreshed()

    async def _refresh(self, headers: dict[str, str]) -> None:
        async def get(target: str) -> Any:
            return (await self._send(Request("GET", target, headers))).json()

        try:
            await self._fetch(get)
            self._has_failed = False
        except Exception as error:
            self._has_failed = True
            LOG.debug("cannot fetch the ring, so requests may take an extra hop: %r", error)
        finally:
            self._on_refreshed()

    def _on_refreshed(self) -> None:
        self._fetched_at = monotonic()
        self._is_fetching.release()

    async def _fetch(self, get: Callable[[str], Awaitable[Any]]) -> None:
        cluster = await get("/v1/cluster")
        self._may_leave_urls = self._may_leave_urls or await self._is_given_a_member(cluster)
        if not self._may_leave_urls:
            # A tunnel or a proxy may encrypt or filter the requests.
            raise LookupError("no URL is an address that a member announces")
        regions = {member["id"]: member["region"] for member in cluster["members"]}
        region = self._selector.own_region() or regions[cluster["self"]]
        addresses = {
            member["id"]: member["http"]
            for member in cluster["members"]
            if member["region"] == region and member.get("http") and member["state"] != "removed"
        }
        source = cluster["cluster"], cluster["epoch"], addresses
        if source == self._source:
            return
        partitions = []
        if len(addresses) > 1:
            # A single region needs no name.
            parameters = query({"region": region}) if len(set(regions.values())) > 1 else ""
            partitions = (await get("/v1/cluster/ring" + parameters))["partitions"]
        nodes = {name: self._node(cluster["cluster"], address) for name, address in addresses.items()}
        self._members = {node.address: node for node in nodes.values()}
        self._region, self._epoch, self._source = region, str(cluster["epoch"]), source
        self._replicas = [[nodes[name] for name in each["preferenceList"] if name in nodes] for each in partitions]
        self._complete_replicas = [node for node in nodes.values() if all(node in each for each in self._replicas)]

    def _node(self, cluster: str, authority: str) -> Node:
        """Keeps what is known about an address."""
        node = Node(f"{self._scheme}://{authority}", self._io, cluster)
        return self._given.get(Address.of(node.url)) or self._members.get(node.address) or node

    async def _is_given_a_member(self, cluster: Any) -> bool:
        """Other spellings of a host count only for the member that has responded, because lookups can be slow."""
        for member in cluster["members"]:
            for given in self._given:
                with suppress(OSError, ValueError):
                    announced = Address.of(f"{self._scheme}://{member.get('http') or ''}")
                    if given.port == announced.port and (
                        given.host == announced.host
                        or (member["id"] == cluster["self"] and await self._is_same_host(given, announced))
                    ):
                        return True
        return False

    async def _is_same_host(self, first: Address, second: Address) -> bool:
        return bool(await self._io.look_up(first.host) & await self._io.look_up(second.host))
