"""The entry point and its settings."""

import re
import ssl
from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal, TypeVar

from ._buckets import Bucket, MapBucket, StrongBucket
from ._nodes import Node, NodeSelector
from ._transport import Transport
from ._values import JSON, Codec

T = TypeVar("T")
Replicas = int | Literal["one", "quorum", "all"]


@dataclass(frozen=True, kw_only=True)
class Options:
    """The consistency of ordinary keys and maps. The defaults are the bucket's properties.

    With `resend=False`, a write whose outcome is unknown fails instead of being sent again.
    """

    n: int | None = None
    r: Replicas | None = None
    w: Replicas | None = None
    quorum: Literal["sloppy", "strict", "local"] | None = None
    session: bool = False
    resend: bool = True

    def _headers(self) -> dict[str, str]:
        values = dict(N=self.n, R=self.r, W=self.w, Quorum=self.quorum, Consistency="session" if self.session else None)
        return {f"Coterie-{name}": str(value) for name, value in values.items() if value is not None}


class Coterie:
    """A client for the nodes at `urls`. Create one, share it among threads and forks, and close it at the end.

    A request has up to `attempts` attempts of `timeout` seconds each. The client stays in `region`, which defaults to
    that of the first ready node.
    """

    def __init__(
        self,
        *urls: str,
        token: str | None = None,
        tls: ssl.SSLContext | None = None,
        timeout: float = 10,
        attempts: int = 5,
        region: str | None = None,
        fail_over_to_other_regions: bool = False,
    ) -> None:
        if not urls:
            raise ValueError("at least one URL is required")
        for url in urls:
            if not re.fullmatch(r"https?://[^\s,?#@/]+(/[^\s,?#]*)?", url):
                raise ValueError(f"the URL is {url!r}, but must look like http://HOST:PORT or https://HOST:PORT")
        if not (timeout > 0 and attempts >= 1):
            raise ValueError(f"timeout is {timeout} and attempts is {attempts}, but both must be positive")
        if token and not re.fullmatch("[!-~]+", token := token.strip()):
            raise ValueError("the access token must consist of visible ASCII characters")
        self._transport = Transport(
            tls or ssl.create_default_context(),
            lambda http: NodeSelector([Node(url, http) for url in urls], region, fail_over_to_other_regions),
            {"Authorization": f"Bearer {token}"} if token else {},
            timeout,
            attempts,
        )

    def bucket(
        self, name: str, merge: Callable[[T, T], T], *, codec: Codec[T] = JSON, options: Options = Options()
    ) -> Bucket[T]:
        """Ordinary keys. `merge` combines two siblings, with the same result in any order and when repeated."""
        return Bucket(self._transport, name, options._headers(), options.resend, codec, merge)

    def maps(self, name: str, *, options: Options = Options()) -> MapBucket:
        """Maps, which need no merge function."""
        return MapBucket(self._transport, name, options._headers(), options.resend)

    def strong_bucket(self, name: str, *, codec: Codec[T] = JSON) -> StrongBucket[T]:
        """Strong keys, with compare-and-set."""
        return StrongBucket(self._transport, name, {}, True, codec)

    def close(self) -> None:
        """Closes this process's connections. Further requests fail with the code `closed`."""
        self._transport.close()

    def __enter__(self) -> "Coterie":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
