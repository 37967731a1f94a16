from coterie import AsyncCoterie, Transaction


class SoldOut(Exception):
    pass


async def checkout(coterie: AsyncCoterie, user: str, order_id: str, items: list[str]) -> None:
    stock = [coterie.strong_bucket("stock").key(item) for item in items]
    order = coterie.strong_bucket("orders@").key(f"{user}/{order_id}")

    def buy(tx: Transaction) -> None:
        if tx.get(order) is not None:
            return  # An earlier call has placed this order.
        for item in stock:
            if not (left := tx.get(item)):
                raise SoldOut(item.key)
            tx.put(item, left - 1)
        tx.put(order, items)

    await coterie.transact([order, *stock], buy, timeout=30)
