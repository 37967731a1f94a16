"""The client for Coterie, a replicated key-value store. Start with `Coterie`."""

from ._buckets import Bucket, Expiry, MapBucket, StrongBucket
from ._client import Coterie, Options
from ._errors import AccessError, ConflictError, CoterieError, DecodeError, PreconditionFailedError, UnavailableError
from ._values import BYTES, JSON, TEXT, Codec, KeyPage, MapValue, Tracked, Versioned

__all__ = [
    "BYTES",
    "JSON",
    "TEXT",
    "AccessError",
    "Bucket",
    "Codec",
    "ConflictError",
    "Coterie",
    "CoterieError",
    "DecodeError",
    "Expiry",
    "KeyPage",
    "MapBucket",
    "MapValue",
    "Options",
    "PreconditionFailedError",
    "StrongBucket",
    "Tracked",
    "UnavailableError",
    "Versioned",
]
