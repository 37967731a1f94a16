import { Coterie, type Transaction } from "coterie-client";

const coterie = new Coterie(process.env.COTERIE_URL?.split(",") ?? []);
const shadows = coterie.strongBucket<object>("shadows");
const heads = coterie.strongBucket<number>("heads");
const inbox = coterie.strongBucket<string>("inbox@");

export async function report(device: string, requestId: string, state: object) {
  return (await shadows.update(device, (old) => ({ ...old, ...state }), { once: requestId })).value;
}

export async function send(user: string, requestId: string, body: string) {
  if (user.includes("/") || !requestId) throw new RangeError(`invalid user ${user} or request id ${requestId}`);
  const append = async (tx: Transaction) => {
    const number = ((await tx.get(heads, user)) ?? 0) + 1;
    tx.put(heads, user, number);
    tx.put(inbox, `${user}/${String(number).padStart(10, "0")}`, body);
    return number;
  };
  return coterie.transact(append, { once: `${user}/${requestId}`, request: body });
}
