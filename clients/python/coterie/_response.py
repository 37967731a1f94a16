"""A response, whichever HTTP library has received it."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

CLUSTER = "Coterie-Cluster"


@dataclass(slots=True)
class Response:
    """A complete HTTP response. The names in `headers` are case-insensitive."""

    status_code: int
    headers: Mapping[str, str]
    content: bytes = b""
    _earlier_failures: str = field(default="", repr=False)  # only after an unknown outcome

    @property
    def text(self) -> str:
        """The body as UTF-8."""
        return self.content.decode(errors="replace")

    def json(self) -> Any:
        return json.loads(self.content)


def is_from_node(response: Response) -> bool:
    """Nodes name their cluster, unlike a proxy or another program at their address."""
    return CLUSTER in response.headers
