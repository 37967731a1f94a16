"""Locks that renew themselves."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from os import getpid
from time import monotonic
from typing import Generic, TypeVar

from ._arguments import Duration, duration, escape, require, seconds
from ._documents import parse
from ._errors import CoterieError
from ._nodes import LOG
from ._sender import FENCE, JSON_BODY, Sender, resolved
from ._values import JSON

Client = TypeVar("Client")
OnLoss = Callable[[CoterieError], object]

# Times are in seconds.
MAX_WAIT = 50  # a node's limit for one request
RETRY_PAUSE = 0.05


class Lock(Generic[Client]):
    """An acquired lock. Its `token` is the fencing token, which is higher for each later holder."""

    def __init__(
        self,
        sender: Sender,
        view: Callable[[Mapping[str, str]], Client],
        name: str,
        ttl: Duration,
        on_loss: OnLoss | None,
    ) -> None:
        self.name = require("the lock's name", name, str, "a str")
        self.token = 0
        self._sender = sender
        self._view = view
        self._path = "/v1/locks/" + escape(name)
        self._ttl = seconds("ttl", ttl)
        self._on_loss = on_loss if on_loss is None else require("on_loss", on_loss, Callable, "a function")
        self._loss: CoterieError | None = None
        self._is_released = False
        # When the last successful request was sent. The cluster starts the lease later.
        self._leased_at = 0.0

    @property
    def is_held(self) -> bool:
        """Whether the lock is neither released nor lost, and its lease has not expired by the local clock."""
        return not (self._is_released or self._loss) and monotonic() < self._leased_at + self._ttl

    def fenced(self) -> Client:
        """Returns a view of the client whose requests a strong key rejects once it has seen a later holder."""
        return self._view({FENCE: f"{self.name}={self.token}"})

    async def _acquire(self, owner: str | None, wait: Duration, timeout: Duration | None) -> None:
        sender, until = self._sender.within(timeout), monotonic() + seconds("wait", wait)
        owner = f"process {getpid()}" if owner is None else require("owner", owner, str, "a str")
        while not self.token:
            self._leased_at = monotonic()
            remaining = until - self._leased_at
            poll = max(0, min(remaining, MAX_WAIT))
            body = JSON.encode({"owner": owner, "ttl": duration(self._ttl), "wait": duration(poll)})
            try:
                response = await sender.send("POST", self._path, JSON_BODY, body, wait=poll)
                self.token = parse(response.content, "token", True)["token"]
            except CoterieError as error:
                if error.code != "locked" or remaining <= MAX_WAIT:
                    raise
        if self._until_renewal() <= 0:
            try:
                await self._renew(sender)
            except CoterieError as error:
                error.may_have_applied = True
                raise
        self._renewals = self._sender.transport.spawn(self._keep)

    def _until_renewal(self) -> float:
        return self._leased_at + self._ttl / 3 - monotonic()

    async def _renew(self, sender: Sender, timeout: float | None = None) -> None:
        sent, body = monotonic(), JSON.encode({"token": self.token})
        await sender.send("PUT", self._path, JSON_BODY, body, True, wait=0, timeout=timeout)
        self._leased_at = sent

    async def _keep(self) -> None:
        # An unresponsive node must leave time to try another.
        timeout = min(self._ttl / 3, self._sender.transport.timeout)
        while self.is_held:
            await self._sender.pause(max(RETRY_PAUSE, self._until_renewal()))
            try:
                if self.is_held:
                    await self._renew(replace(self._sender, deadline=self._leased_at + self._ttl), timeout)
            except CoterieError as error:
                if error.status == 409:
                    self._loss = error
        if not self._is_released:
            await self._report_loss()

    async def _report_loss(self) -> CoterieError:
        self._loss = self._loss or CoterieError("lost", f"the lock '{self.name}' was not renewed within its ttl")
        # pop is atomic, so the renewals and the end of the block cannot both call it.
        if on_loss := vars(self).pop("_on_loss", None):
            try:
                await resolved(on_loss(self._loss))
            except Exception:
                LOG.exception("on_loss of the lock '%s' failed", self.name)
        return self._loss

    async def _release(self) -> CoterieError | None:
        """Returns the loss or the failure, which must not replace an exception from the block."""
        if not self.is_held:
            return await self._report_loss()  # The renewals end by themselves, and may be running on_loss.
        self._is_released = True
        self._renewals.cancel()
        try:
            await self._sender.send("DELETE", f"{self._path}?token={self.token}", resend=True, wait=0)
        except CoterieError as error:
            return error
        return None
