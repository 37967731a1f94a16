// What the shared scenarios leave out, against the real nodes in NODES.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Coterie, DecodeError, text, type Versioned } from "coterie-client";
import { checkout } from "./checkout.js";

const { NODES = "", SECURE = "", CA = "", TOKEN } = process.env;
const client = new Coterie(NODES.split(","), { timeoutMs: 60_000, maxConnections: 1 });
const unique = () => crypto.randomUUID();
const exact = { ...text, contentType: "application/json" };
const DECIMAL = "0.1234567890123456789012";

test("a checkout takes all its items or none, once", async () => {
  const [tea, cup, user] = [unique(), unique(), unique()];
  const stock = client.strongBucket<number>("stock");
  await Promise.all([stock.overwrite(tea, 5), stock.overwrite(cup, 1)]);
  await Promise.all([1, 2].map(() => checkout(client, user, "1", [tea, tea, cup])));
  await assert.rejects(checkout(client, user, "2", [tea, cup]), /sold out/);
  const [teas, cups] = await client.snapshot([stock.key(tea), stock.key(cup)]);
  assert.deepEqual([teas.value, cups.value], [3, 0]);
});

test("a long decimal can be read and replaced, but not written back rounded", async () => {
  const wallets = client.strongBucket<object>(unique());
  await client.strongBucket(wallets.name, { codec: exact }).overwrite("k", `{"amount":${DECIMAL}}`);
  const seen = await wallets.get("k");
  const key = wallets.key("k");
  assert.deepEqual(Object.entries(seen.value ?? {}), [["amount", Number(DECIMAL)]]);
  await assert.rejects(wallets.put(seen, [Number(DECIMAL)]), DecodeError);
  await assert.rejects(wallets.overwrite("other", { ...seen.value }), DecodeError);
  await assert.rejects(
    client.transact([key], (tx) => tx.put(key, Object.values(tx.get(key) ?? {}))),
    DecodeError,
  );
  await wallets.put(seen, { amount: 1 });
});

test("a range keeps odd keys and exact bytes, and fails only an undecodable entry", async () => {
  const raw = client.bucket<string>(`${unique()}@`, (first) => first, { codec: exact, session: true });
  const stored = [
    ["a/%", ' {"json": [1.0]}\n'],
    ["a/😀", "9007199254740993"],
    ["a/\udcff", "3"],
  ] as const;
  const batch = client.batch().add(raw, "..", "0");
  for (const [key, value] of stored) batch.add(raw, key, value);
  await batch.sendOrFail();
  assert.equal((await raw.get("..")).value, "0");
  const { next } = await raw.page("a/", { limit: 1 });
  assert.equal(next, "a/%");
  await raw.add("b\udcfe", "0");
  await raw.add("b\udcff", "0");
  const after = (await raw.page("b", { limit: 1 })).next;
  assert.deepEqual((await raw.page("b", { after })).keys, ["b\udcff"]);
  assert.deepEqual((await raw.page("a/", { after: next })).keys, ["a/😀", "a/\udcff"]);
  const found = [];
  for await (const { key, value } of raw.range("a/", { from: "a/%", pageSize: 1 })) found.push([key, value]);
  assert.deepEqual(found, stored);
  const range = client.bucket<number>(raw.name, Math.max).range("a/", { reverse: true, limit: 2 });
  assert.equal((await range.next()).value.value, 3);
  const odd = (await range.next()).value;
  assert.throws(() => odd.value, DecodeError);
  assert.ok((await range.next()).done);
  await raw.delete(odd);
  assert.equal(await raw.touch(odd.key, { ttl: "1h" }), false);
});

test("a missing map can be passed as seen, and a large counter fails alone", async () => {
  const maps = client.maps(unique());
  const seen = await maps.get("k");
  await client.send("POST", `/v1/kv/${maps.name}/k`, { body: '{"increment":{"big":9007199254740993},"enable":["a"]}' });
  await maps.update("k", { disable: ["a"], enable: ["b"] }, { seen });
  const map = (await client.batch().get(maps, "k").send())[0]?.get(maps).value;
  assert.deepEqual(map?.flags, ["a", "b"]);
  assert.throws(() => map?.counters.big, /'big' of 'k'/);
});

test("a watch starts with the current state, and a delete's result can be replaced", async () => {
  const bucket = client.strongBucket<number>(unique());
  const watch = bucket.watch("k");
  assert.equal((await watch.next()).value.value, undefined);
  const [change] = await Promise.all([watch.next(), bucket.overwrite("k", 1)]);
  await bucket.put(await bucket.delete(change.value), 2);
  assert.equal(await bucket.touch("none", { ttl: "1h" }), false);
});

test("every result for a key, deleted or not, can be passed to put", async (context) => {
  const name = unique();
  await client.updateProperties(name, { changes: "1h" });
  context.after(() => client.deleteProperties(name));
  const strong = client.strongBucket<number>(name);
  const plain = client.bucket<number>(name, Math.max, { w: "all" });
  for (const bucket of [strong, plain]) {
    const sources: ((written: Versioned<number>) => Promise<Versioned<number>>)[] = [
      async (written) => written,
      ({ key }) => bucket.get(key),
      async ({ key }) => (await bucket.watch(key).next()).value,
      async ({ key }) =>
        bucket === strong
          ? (await client.snapshot([strong.key(key)]))[0]
          : (await client.batch().get(plain, key).send())[0].get(plain),
      async ({ key, value }) => {
        for (const feed = bucket.changes("start", { prefix: key }); ;) {
          const event = (await feed.next()).value.events.find((each) => each.value === value);
          if (event) return event;
        }
      },
    ];
    for (const source of sources) {
      const key = unique();
      await bucket.put(await source(await bucket.overwrite(key, 3)), 2);
      await bucket.put(await source(await bucket.delete(key)), 1);
      assert.equal((await bucket.get(key)).value, 1);
    }
  }
});

test("a block releases its lock, reports a loss, and a fenced bucket fences a transaction", async () => {
  const name = unique();
  const stale = await client.withLock(name, (lock) => lock.fenced().strongBucket(name).key("k"), { ttlMs: 60_000 });
  const lock = await client.lock(name, { ttlMs: 60_000 });
  await lock.fenced().strongBucket(name).overwrite("k", 1);
  await lock[Symbol.asyncDispose]();
  await assert.rejects(
    client.transact([client.strongBucket(name).key("k")], (tx) => tx.put(stale, 2)),
    { code: "fenced" },
  );
  const held = client.withLock(
    name,
    ({ signal, token }) =>
      signal.aborted || Promise.all([once(signal, "abort"), client.send("DELETE", `/v1/locks/${name}?token=${token}`)]),
    { ttlMs: 1000 },
  );
  await assert.rejects(held, { code: "lost" });
});

test("the option tls names the cluster's CA", { skip: !SECURE }, async () => {
  await new Coterie(SECURE, { token: TOKEN, tls: { ca: readFileSync(CA) } }).properties("b");
});
