import { Coterie } from "coterie-client";

const carts = new Coterie(process.env.COTERIE_URL?.split(",") ?? []).maps("carts");

export const add = (user: string, item: string) => carts.update(user, { add: { items: [item] } }, { once: true });
export const remove = (user: string, item: string) => carts.update(user, { remove: { items: [item] } }, { once: true });
export const items = async (user: string) => (await carts.get(user)).value?.sets.items ?? [];
