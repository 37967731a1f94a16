// Names that a user chooses never meet the properties of objects. NODES has the URLs of a cluster.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { Coterie } from "coterie-client";
import { mock } from "./mock.js";

const client = new Coterie(process.env.NODES?.split(",") ?? [], { timeoutMs: 60_000 });
const NAMES = ["__proto__", "constructor", "toString", "hasOwnProperty", "toJSON", "then", "length", "json"];
const each = <T>(value: T) => Object.fromEntries(NAMES.map((name) => [name, value]));

test("a map's fields", async () => {
  const maps = client.maps(randomUUID());
  await maps.update("few", { increment: { n: 1 } });
  await maps.update("counters", { increment: each(2) });
  await client
    .batch()
    .update(maps, "sets", { add: each(["x"]) })
    .sendOrFail();
  await maps.update("registers", { assign: each(each(3)) });
  // A number that JavaScript would round takes another path through the decoder.
  await maps.update("inexact", { increment: each(4) });
  const headers = { "content-type": "application/json" };
  await client.send("POST", `/v1/kv/${maps.name}/inexact`, { headers, body: '{"assign":{"big":9007199254740993}}' });

  const batch = client.batch();
  const keys = ["few", "counters", "sets", "registers", "inexact"];
  for (const key of keys) batch.get(maps, key);
  const inBatch = (await batch.sendOrFail()).map((result) => result.get(maps));
  for (const read of [await Promise.all(keys.map((key) => maps.get(key))), inBatch]) {
    const [few, counters, sets, registers, inexact] = read.map(({ value }) => value);
    for (const name of NAMES) {
      assert.deepEqual([few?.counters[name], few?.sets[name], few?.registers[name]], Array(3).fill(undefined), name);
      assert.deepEqual(
        [counters?.counters[name], sets?.sets[name], registers?.registers[name], inexact?.counters[name]],
        [2, ["x"], each(3), 4],
      );
    }
  }
});

test("buckets, keys and the fields of values", async () => {
  for (const name of NAMES) {
    const [bucket, strong] = [client.bucket(name, (first) => first), client.strongBucket(name)];
    await client.batch().overwrite(bucket, name, each(1)).sendOrFail();
    await client.transact([strong.key(name)], (tx) => tx.put(strong, name, each(1)));
    assert.deepEqual(
      [(await bucket.get(name)).value, (await client.snapshot([strong.key(name)]))[0].value],
      [each(1), each(1)],
    );
  }
});

test("headers", async (context) => {
  const received: string[][] = [];
  const { url } = await mock(context, ({ rawHeaders }, response) => {
    received.push(rawHeaders.filter((_, index) => rawHeaders[index + 1] === "mine").sort());
    response.end('{"status":204}');
  });
  const headers = each("mine");
  const plain = new Coterie(url);
  await new Coterie(url, { headers }).bucket("b").add("k", 1);
  await plain.bucket("b").add("k", 1, { headers });
  await plain.send("GET", "/", { headers });
  await plain.batch().add(plain.withHeaders(headers).bucket("b"), "k", 1).sendOrFail();
  await new Coterie(url, { headers, fetch }).bucket("b").add("k", 1);
  assert.deepEqual(received, Array(5).fill(NAMES.map((name) => name.toLowerCase()).sort()));
});
