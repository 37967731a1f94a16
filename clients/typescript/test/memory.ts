// 100,000 calls leave no objects behind. This does not use node:test, which tracks every promise.
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { queryObjects } from "node:v8";
import { Coterie } from "coterie-client";
import { FakeNodes } from "./mock.js";

// A real Response would take most of the time.
const response = {
  status: 200,
  headers: [["coterie-cluster", "c"]],
  arrayBuffer: async () => Buffer.from('{"status":204,"token":1}'),
};
const client = new Coterie("http://127.0.0.1:1", {
  fetch: async () => response as never,
  maxConnections: 1,
  timeoutMs: 3_600_000,
});
const bucket = client.bucket<unknown>("b", (first) => first);
const batch = client.batch();
const end = new AbortController();
const shared = { signal: end.signal };
// Its only connection stays in use, so further calls end in the queue.
const stalled = new FakeNodes().client({ maxConnections: 1 }).maps("b");
const held = assert.rejects(stalled.get("k", shared));

async function hundredCalls(): Promise<void> {
  const watch = bucket.watch("k", shared);
  await Promise.all([
    ...Array.from({ length: 90 }, () => bucket.get("k", shared)),
    bucket.get("k", { signal: AbortSignal.any([new AbortController().signal]) }),
    ...Array.from({ length: 5 }, () => assert.rejects(stalled.get("k", { timeoutMs: 0 }))),
    bucket.update("k", () => 1, shared),
    batch.add(bucket, "k", 1).send(shared),
    client.withLock("name", () => {}, { ttlMs: 3_600_000, ...shared }),
    watch.next().then(() => watch.return(undefined as never)),
  ]);
}

async function objectsAfter(rounds: number): Promise<number> {
  for (let round = 0; round < rounds; round++) await hundredCalls();
  // Counting collects garbage, but weak references and finalizers need further turns of the event loop.
  for (let turn = 0; turn < 2; turn++) await setImmediate().then(() => queryObjects(Object));
  return queryObjects(Object, { format: "count" });
}

const ROUNDS = 1000;
const before = await objectsAfter(2);
const growth = (await objectsAfter(ROUNDS)) - before;
end.abort();
await held;
assert.ok(growth < ROUNDS / 2, `${growth} more objects`);
