"""The requests of one acquisition of a lock, and what their outcomes say about its lease."""

from contextlib import suppress
from dataclasses import replace
from os import getpid, urandom
from time import monotonic

from ._arguments import duration, escape
from ._documents import parse
from ._errors import AccessError, ConflictError, CoterieError
from ._sender import JSON_BODY, Sender
from ._values import JSON

# Times are in seconds.
MAX_WAIT = 50  # a node's limit for one request
MAX_UNCERTAIN_WAIT = 5  # between checks for a lease that an earlier request has acquired late
MIN_RELEASE_TIMEOUT = 10


class Lease:
    def __init__(self, sender: Sender, name: str, ttl: float, owner: str | None) -> None:
        self.ttl = ttl
        self.token = 0
        self.started_at = 0.0  # when the last successful request was sent; the cluster starts the lease later
        self._sender = sender
        self._path = "/v1/locks/" + escape(name)
        self._owner = f"process {getpid()} {urandom(8).hex()}" if owner is None else owner
        self._is_owner_unique = owner is None  # Another process may use the caller's text too.
        self._is_uncertain = False  # whether a request may have acquired the lock without returning its token

    def until_renewal(self) -> float:
        return self.started_at + self.ttl / 3 - monotonic()

    def needs_release(self) -> bool:
        return bool(self.token) or (self._is_uncertain and self._is_owner_unique)

    async def acquire(self, sender: Sender, until: float) -> None:
        try:
            while not await sender.outlast_outages(lambda: self._try_acquire(sender, until), until):
                pass
        except CoterieError as error:
            error.may_have_applied |= bool(self.token) or (self._is_uncertain and error.code != "locked")
            raise

    async def _try_acquire(self, sender: Sender, until: float) -> bool:
        if not self.token and self.needs_release():
            # The lease is not adopted, because a node releases it too if it notices that its client has left.
            with suppress(AccessError, ConflictError):
                await self._release(sender)
        if not self.token:
            await self._poll(sender, until)
        if self.token and self.until_renewal() <= 0:
            try:
                await self.renew(sender)
            except ConflictError:
                if monotonic() >= until:
                    raise
        return bool(self.token)

    async def _poll(self, sender: Sender, until: float) -> None:
        self.started_at = monotonic()
        ends = min(until, self.started_at + (MAX_UNCERTAIN_WAIT if self.needs_release() else MAX_WAIT))
        wait = max(ends - self.started_at, 0)

        def body() -> bytes:
            left = max(ends - monotonic(), 0)
            return JSON.encode({"owner": self._owner, "ttl": duration(self.ttl), "wait": duration(left)})

        was_uncertain, self._is_uncertain = self._is_uncertain, True  # A cancellation leaves it set.
        try:
            response = await sender.send("POST", self._path, JSON_BODY, body, wait=wait, leaves_frozen_node=wait > 0)
            self.token = parse(response.content, "token", True)["token"]
        except CoterieError as error:
            self._is_uncertain = was_uncertain or error.may_have_applied
            # After the wait has ended, one more request replaces a lease of its own.
            blocks_itself = wait and self.needs_release() and error.problem.get("owner") == self._owner
            if error.code != "locked" or (ends == until and not blocks_itself):
                raise

    async def renew(self, sender: Sender, timeout: float | None = None) -> None:
        sent, body = monotonic(), JSON.encode({"token": self.token})
        try:
            await sender.send("PUT", self._path, JSON_BODY, body, True, wait=0, timeout=timeout)
        except ConflictError:
            self.token, self._is_uncertain = 0, False
            raise
        self.started_at = sent

    async def release(self) -> CoterieError | None:
        """Returns its failure. It has a deadline of its own, and also works after the client is closed."""
        sender = self._sender.within(max(self._sender.transport.timeout, MIN_RELEASE_TIMEOUT))
        try:
            await self._release(replace(sender, outlives_client=True))
        except CoterieError as error:
            return error
        return None

    async def _release(self, sender: Sender) -> None:
        if token := self.token or await self._find_token(sender):
            await sender.send("DELETE", f"{self._path}?token={token}", resend=True, wait=0)

    async def _find_token(self, sender: Sender) -> int:
        try:
            holder = parse((await sender.send("GET", self._path, wait=0)).content, "token")
        except CoterieError as error:
            if error.code != "not-found":
                raise
            return 0
        return int(holder["token"]) if self._is_owner_unique and holder.get("owner") == self._owner else 0
