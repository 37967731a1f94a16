"""Locks that renew themselves."""

from asyncio import CancelledError
from collections.abc import Callable, Mapping
from dataclasses import replace
from time import monotonic
from typing import Generic, TypeVar

from ._arguments import Duration, require, seconds
from ._errors import ConflictError, CoterieError
from ._io import Task
from ._leases import Lease
from ._nodes import LOG
from ._sender import FENCE, Sender, resolved

Client = TypeVar("Client")
OnLoss = Callable[[CoterieError], object]

RETRY_PAUSE = 0.05  # seconds


class Lock(Generic[Client]):
    """An acquired lock. Its `token` is the fencing token, which is higher for each later holder."""

    def __init__(
        self,
        sender: Sender,
        view: Callable[[Mapping[str, str]], Client],
        name: str,
        ttl: Duration,
        owner: str | None,
        on_loss: OnLoss | None,
    ) -> None:
        self.name = require("the lock's name", name, str, "a str")
        self.token = 0
        self._sender = sender
        self._view = view
        self._lease = Lease(sender, name, seconds("ttl", ttl), require("owner", owner, str | None, "a str"))
        self._on_loss = on_loss if on_loss is None else require("on_loss", on_loss, Callable, "a function")
        self._loss: CoterieError | None = None
        self._is_released = False
        self._renewals: Task | None = None

    @property
    def is_held(self) -> bool:
        """Whether the lock is neither released nor lost, and its lease has not expired by the local clock."""
        has_ended = self._is_released or self._loss or self._sender.transport.is_closed
        return not has_ended and monotonic() < self._lease.started_at + self._lease.ttl

    def fenced(self) -> Client:
        """Returns a view of the client whose requests a strong key rejects once it has seen a later holder."""
        return self._view({FENCE: f"{self.name}={self.token}"})

    async def _acquire(self, wait: Duration, timeout: Duration | None) -> None:
        await self._lease.acquire(self._sender.within(timeout), monotonic() + seconds("wait", wait))
        self.token = self._lease.token
        self._renewals = self._sender.transport.spawn(self._keep)

    async def _keep(self) -> None:
        lease = self._lease
        # An unresponsive node must leave time to try another.
        timeout = min(lease.ttl / 3, self._sender.transport.timeout)
        while self.is_held:
            try:
                await self._sender.pause(max(RETRY_PAUSE, lease.until_renewal()))
                if self.is_held:
                    await lease.renew(replace(self._sender, deadline=lease.started_at + lease.ttl), timeout)
            except ConflictError as error:
                self._loss = error
            except CoterieError:
                continue
            except CancelledError:
                if not self._sender.transport.is_closed:
                    raise
        if not self._is_released:
            await self._report_loss()

    async def _report_loss(self) -> CoterieError:
        if self._sender.transport.is_closed:
            self._loss = self._loss or CoterieError("closed", f"the client of the lock '{self.name}' is closed")
        self._loss = self._loss or CoterieError("lost", f"the lock '{self.name}' was not renewed within its ttl")
        # pop is atomic, so the renewals and the end of the block cannot both call it.
        if on_loss := vars(self).pop("_on_loss", None):
            try:
                await resolved(on_loss(self._loss))
            except Exception:
                LOG.exception("on_loss of the lock '%s' failed", self.name)
        return self._loss

    async def _end(self, cause: BaseException | None) -> CoterieError | None:
        """Follows the block, or a failed acquisition. Returns the loss or failure, which must not replace `cause`."""
        is_settled = False
        try:
            if not self._renewals:
                return None
            if not self.is_held:
                return await self._report_loss()  # The renewals end by themselves, and may be running on_loss.
            self._is_released = True
            self._renewals.cancel()
            if cause and not isinstance(cause, (Exception, GeneratorExit)):
                return None  # A cancellation or an interrupt must not wait for a frozen node.
            failure, is_settled = await self._lease.release(), True
            return failure
        finally:
            self._is_released = True
            if not is_settled and self._lease.needs_release():
                await self._sender.transport.clean_up(self._lease.release)
