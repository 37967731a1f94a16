"""The Python version of OwnKeys.java."""

import os
import sys
from itertools import count
from threading import Thread
from traceback import print_exc

from coterie import TEXT, Coterie

client = Coterie(*sys.argv[1].split(","), attempts=20, timeout=60)
bucket = client.bucket("own", min, codec=TEXT)


def work(worker: str) -> None:
    try:
        for n in count():
            fate = ("deleted", "replaced", "kept")[n % 3]
            key = f"{worker}/{n}/{fate}"
            bucket.add(key, "old")
            seen = bucket.get(key)
            if fate == "deleted":
                bucket.delete(seen)
            elif fate == "replaced":
                bucket.put(seen, "new")
            os.write(1, f"{key}\n".encode())
    except Exception:
        print_exc()
        os._exit(1)


threads = [Thread(target=work, args=[worker]) for worker in sys.argv[2:]]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
