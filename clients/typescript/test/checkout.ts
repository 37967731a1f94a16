import type { Coterie } from "coterie-client";

export function checkout(coterie: Coterie, user: string, orderId: string, items: string[]): Promise<void> {
  const stock = items.map((item) => coterie.strongBucket<number>("stock").key(item));
  const order = coterie.strongBucket<string[]>("orders@").key(`${user}/${orderId}`);
  return coterie.transact([order, ...stock], (tx) => {
    if (tx.get(order)) return; // The buyer has sent this order before.
    for (const item of stock) {
      const left = tx.get(item) ?? 0;
      if (left === 0) throw new Error(`${item.key} is sold out`);
      tx.put(item, left - 1);
    }
    tx.put(order, items);
  });
}
