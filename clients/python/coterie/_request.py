"""What the transport needs to know about a request."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from os import urandom

ATTEMPT = "Coterie-Attempt"


class AttemptTag:
    """Names the attempts of one write, so that a node that stores one cancels those with lower numbers."""

    def __init__(self) -> None:
        self._id = urandom(8).hex()  # A fork or `random.seed` must not repeat an id.
        self._number = 1

    def on_unknown_outcome(self) -> None:
        self._number += 1

    def __str__(self) -> str:
        return f"{self._id}.{self._number}"


@dataclass(slots=True)  # Creating a frozen one takes five times as long.
class Request:
    method: str
    target: str
    headers: dict[str, str]
    body: bytes | Callable[[], bytes] = b""  # A function runs for each attempt.
    # Whether a write may be repeated after an unknown outcome, or how to find that out.
    resend: bool | Callable[[], Awaitable[bool]] = False
    on_resend: tuple[Callable[[], None], ...] = ()
    tag: AttemptTag | None = None
    deadline: float | None = None  # the monotonic time that ends all attempts
    timeout: float | None = None  # of one attempt, instead of the client's
    wait: float | None = None  # how long the node may hold a long poll; any number, even 0, skips the queue
    read_only: bool = False  # a POST that only reads
    may_be_missing: bool = False  # a write that returns the 404 for an absent key
    leaves_frozen_node: bool = False  # a write that fails rather than waits for such a node, if there is another
    outlives_client: bool = False  # a cleanup, which is also sent after the client is closed
