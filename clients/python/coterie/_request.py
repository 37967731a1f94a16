"""What the transport needs to know about a request."""

from collections.abc import Callable
from dataclasses import dataclass
from os import urandom
from time import monotonic, time

ATTEMPT = "Coterie-Attempt"


class AttemptTag:
    """Names the attempts of one write, so that the nodes let it take effect once."""

    def __init__(self) -> None:
        self._id = urandom(8).hex()  # A fork or `random.seed` must not repeat an id.
        self._number = 1
        self._created = time(), monotonic()

    def age(self) -> float:
        """In seconds. The wall clock can be set back, and the monotonic one stops during a suspension."""
        return max(time() - self._created[0], monotonic() - self._created[1])

    def on_unknown_outcome(self) -> None:
        self._number += 1

    def resend(self, keeps_id: bool) -> str:
        """The next attempt of one write of the batch that had this tag."""
        self.on_unknown_outcome()
        return self._format(self._id if keeps_id else urandom(8).hex())

    def __str__(self) -> str:
        return self._format(self._id)

    def _format(self, id_: str) -> str:
        return f"{id_}.1" if self._number == 1 else f"{id_}.{self._number};age={int(self.age() * 1000)}"


@dataclass(slots=True)  # Creating a frozen one takes five times as long.
class Request:
    method: str
    target: str
    headers: dict[str, str]
    body: bytes | Callable[[], bytes] = b""  # A function runs for each attempt.
    resend: bool = False  # whether a write may be repeated after an unknown outcome
    on_resend: tuple[Callable[[], None], ...] = ()
    tag: AttemptTag | None = None
    deadline: float | None = None  # the monotonic time that ends all attempts
    timeout: float | None = None  # of one attempt, instead of the client's
    wait: float | None = None  # how long the node may hold a long poll; any number, even 0, skips the queue
    read_only: bool = False  # a POST that only reads
    may_be_missing: bool = False  # a write that returns the 404 for an absent key
    leaves_frozen_node: bool = False  # a write that fails rather than waits for such a node, if there is another
    may_share: bool = False  # a GET, PUT or DELETE of an ordinary key, whose caller needs only an entry's headers
    outlives_client: bool = False  # a cleanup, which is also sent after the client is closed
