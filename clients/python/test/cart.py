import os

from coterie import Coterie

carts = Coterie(*os.environ["COTERIE_URL"].split(",")).maps("carts")


def add(user: str, item: str) -> None:
    carts.update(user, add={"items": [item]}, once=True)


def remove(user: str, item: str) -> None:
    carts.update(user, remove={"items": [item]}, once=True)


def items(user: str) -> list[str]:
    cart = carts.get(user).value
    return cart.sets["items"] if cart else []
