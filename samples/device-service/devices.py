import os
from typing import Any

from coterie import AsyncCoterie, Transaction

coterie = AsyncCoterie(*os.environ["COTERIE_URL"].split(","))
shadows, heads, inbox = map(coterie.strong_bucket, ["shadows", "heads", "inbox@"])


async def report(device: str, request_id: str, state: dict[str, Any]) -> Any:
    return (await shadows.update(device, lambda old: (old or {}) | state, once=request_id)).value


async def send(user: str, request_id: str, body: str) -> int:
    if "/" in user or not request_id:
        raise ValueError(f"invalid user {user!r} or request id {request_id!r}")

    async def append(tx: Transaction) -> int:
        number = (await tx.get(heads, user) or 0) + 1
        tx.put(heads, user, number)
        tx.put(inbox, f"{user}/{number:010}", body)
        return number

    return await coterie.transact(append, once=f"{user}/{request_id}", request=body)
