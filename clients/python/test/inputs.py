"""What only this client must reject. Nothing here sends a request."""

from datetime import datetime
from typing import Any
from unittest import TestCase

from coterie import Coterie, CoterieError

URL = "http://127.0.0.1:1"
rejects = TestCase().assertRaisesRegex
with Coterie(URL) as client:
    bucket: Any = client.strong_bucket("b")

rejects(CoterieError, "closed", bucket.get, "k")
rejects(ValueError, "the key is empty", bucket.delete, "")
rejects(TypeError, "use delete", bucket.overwrite, "k", None)
rejects(TypeError, "the result of get", bucket.put, "k", 1)
rejects(ValueError, "JSON", bucket.overwrite, "k", float("nan"))
rejects(ValueError, "with a zone", bucket.touch, "k", datetime(2030, 1, 1))
rejects(ValueError, "1 to 64", client.maps("b").update, "k", once="")
rejects(ValueError, "the URL is", Coterie, f"{URL},{URL}")
rejects(ValueError, "attempts is 0", Coterie, URL, attempts=0)
