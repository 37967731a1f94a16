"""The errors, and what a response says about the outcome of a write."""

import ssl
from typing import Any

from ._response import Response

TRANSIENT = (429, 502, 503, 504)
RETRIABLE = (*TRANSIENT, 507)
_PROBLEM = "urn:coterie:problem:"


class CoterieError(Exception):
    """A failed request. If `may_have_applied` is true, the write may have taken effect, or may do so later."""

    def __init__(self, code: str, detail: str, status: int = 0, may_have_applied: bool = False) -> None:
        super().__init__(code, detail)
        self.code = code
        self.detail = detail
        self.status = status
        self.may_have_applied = may_have_applied
        self.problem: dict[str, Any] = {}  # the fields of the node's problem document
        self._retry_after: float = 0  # seconds; infinite if the client's settings are the cause

    def __str__(self) -> str:
        return f"{self.code}: {self.detail}"


class UnavailableError(CoterieError):
    """The nodes are unreachable, overloaded or without a quorum."""


class AccessError(CoterieError):
    """The access token is missing or invalid, or lacks a role."""


class ConflictError(CoterieError):
    """The request conflicts with the key's type or limits."""


class PreconditionFailedError(CoterieError):
    """A compare-and-set found another version."""


class DecodeError(CoterieError):
    """A stored value cannot be decoded."""


_BY_STATUS: dict[int, type[CoterieError]] = {
    401: AccessError,
    403: AccessError,
    409: ConflictError,
    412: PreconditionFailedError,
    **dict.fromkeys(TRANSIENT, UnavailableError),
}


def _fields(response: Response) -> dict[str, Any]:
    try:
        return dict(response.json())
    except (ValueError, TypeError):
        return {}


def is_rejection(error: CoterieError) -> bool:
    """Whether repeating the request is of no use. A partial write is already stored."""
    return error.code in ("partial", "id-expired") or (300 <= error.status < 500 and error.status not in (408, 429))


def after(detail: str, earlier_failures: str) -> str:
    """Adds why a write was resent to the reason for its rejection."""
    return f"{detail} (resent after {earlier_failures})" if earlier_failures else detail


def is_untrusted(error: BaseException | None) -> bool:
    """Whether a connection failed because the client has rejected the node's certificate."""
    if error is None or isinstance(error, ssl.SSLCertVerificationError):
        return error is not None
    return is_untrusted(error.__cause__ or error.__context__)


def is_absent(response: Response) -> bool:
    """Whether a 404 is about the key, unlike that of a proxy or a wrong path. A response to HEAD has only headers."""
    if response.status_code != 404:
        return False
    fields = _fields(response)
    return "Coterie-Coordinator" in response.headers or (
        fields.get("type") == _PROBLEM + "not-found" and "key" in fields
    )


def problem(response: Response, is_read: bool, earlier_may_have_applied: bool) -> CoterieError:
    status = response.status_code
    fields = _fields(response)
    urn = str(fields.get("type"))
    code = urn.removeprefix(_PROBLEM) if urn.startswith(_PROBLEM) else f"http-{status}"
    if "outcome" in fields:
        unknown = fields["outcome"] != "not-applied"
    else:
        unknown = status >= 500 and code not in ("not-ready", "insufficient-storage")
    # A node checks the request id before the precondition, so a 412 proves that no attempt took effect.
    unknown = unknown or (earlier_may_have_applied and status != 412)
    kind = _BY_STATUS.get(status, CoterieError)
    detail = fields.get("detail", "the response is not a Coterie problem document")
    error = kind(code, after(detail, response._earlier_failures), status, unknown and not is_read)
    error.problem = fields
    return error
