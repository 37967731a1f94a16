// However a call ends, no request, timer or listener stays behind.
import assert from "node:assert/strict";
import { getEventListeners, once } from "node:events";
import { Readable } from "node:stream";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { CallOptions, Coterie } from "coterie-client";
import { FakeNodes, VISIT } from "./mock.js";

/** Passes for the response to any request. */
const SUCCESS =
  '{"status":204,"n":3,"token":1,"deleted":0,"version":"1","keys":[{"key":"k"}],"events":[],"cursor":"c"}';
const SEEN = { key: "k", version: "1" };
const plain = (client: Coterie) => client.bucket<unknown>("b", (first) => first);
const strong = (client: Coterie) => client.strongBucket("b");
const timers = () => process.getActiveResourcesInfo().filter((type) => type === "Timeout").length;

type Calls<R> = Record<string, (client: Coterie, options?: CallOptions) => R>;

const ITERATORS: Calls<AsyncGenerator<unknown>> = {
  keys: (client, options) => plain(client).keys("", options),
  range: (client, options) => plain(client).range("a/", options),
  watch: (client, options) => plain(client).watch("k", options),
  changes: (client, options) => plain(client).changes("start", options),
};

const CALLS: Calls<Promise<unknown>> = {
  add: (client, options) => plain(client).add("k", 1, options),
  page: (client, options) => plain(client).page("", options),
  deleteByPrefix: (client, options) => plain(client).deleteByPrefix("a", options),
  deleteAll: (client, options) => plain(client).deleteAll(options),
  increment: (client, options) => client.maps("b").update("k", VISIT, options),
  removal: (client, options) => client.maps("b").update("k", { clear: ["a"] }, { once: true, ...options }),
  batch: (client, options) => client.batch().add(plain(client), "k", 1).sendOrFail(options),
  snapshot: (client, options) => client.snapshot([strong(client).key("k")], options),
  transact: (client, options) => {
    const key = strong(client).key("k");
    return client.transact([key], (tx) => tx.put(key, 1), options);
  },
  lock: async (client, options) => {
    const lock = await client.lock("name", { owner: "test", ttlMs: 3_600_000, waitMs: 3_600_000, ...options });
    await lock.release(options);
  },
  properties: (client, options) => client.properties("b", options),
  updateProperties: (client, options) => client.updateProperties("b", {}, options),
  deleteProperties: (client, options) => client.deleteProperties("b", options),
  send: (client, options) => client.send("GET", "/", options),
};
for (const bucket of [plain, strong]) {
  CALLS[`${bucket.name} get`] = (client, options) => bucket(client).get("k", options);
  CALLS[`${bucket.name} put`] = (client, options) => bucket(client).put(SEEN, 1, options);
  CALLS[`${bucket.name} overwrite`] = (client, options) => bucket(client).overwrite("k", 1, options);
  CALLS[`${bucket.name} update`] = (client, options) => bucket(client).update("k", () => 1, options);
  CALLS[`${bucket.name} touch`] = (client, options) => bucket(client).touch("k", { ttl: "1h", ...options });
  CALLS[`${bucket.name} delete`] = (client, options) => bucket(client).delete("k", options);
}
for (const [name, iterate] of Object.entries(ITERATORS)) {
  CALLS[name] = (client, options) => iterate(client, options).next();
}

for (const [name, call] of Object.entries(CALLS)) {
  test(`${name} leaves nothing after a timeout, a cancellation at each request, or a success`, async () => {
    const frozen = new FakeNodes();
    await assert.rejects(call(frozen.client(), { timeoutMs: 5 }), { code: "timeout" });
    assert.equal(frozen.waiting, 0);
    for (let responses = 0, outcome = ""; outcome !== "ok"; responses++) {
      const controller = new AbortController();
      const nodes: FakeNodes = new FakeNodes(({ url }) => {
        if (nodes.requests.length > responses) return undefined;
        return /kv\/b\?prefix=&/.test(url.href) ? '{"keys":["k"]}' : SUCCESS;
      });
      nodes.on("waiting", () => controller.abort());
      outcome = await call(nodes.client(), { signal: controller.signal }).then(
        () => "ok",
        (error) => error.code,
      );
      assert.equal(outcome, controller.signal.aborted ? "cancelled" : "ok");
      assert.deepEqual([nodes.waiting, timers(), getEventListeners(controller.signal, "abort")], [0, 0, []]);
    }
  });
}

for (const [name, iterate] of Object.entries(ITERATORS)) {
  test(`${name} ends when it or its stream is closed while it waits`, async () => {
    const closers = [
      (iterator: AsyncGenerator) => iterator.return(undefined),
      (iterator: AsyncGenerator) => assert.rejects(iterator.throw(new Error("own")), /own/),
      (iterator: AsyncGenerator) => once(Readable.from(iterator).destroy(), "close"),
    ];
    for (const close of closers) {
      const nodes = new FakeNodes();
      const iterator = iterate(nodes.client());
      const next = iterator.next();
      await once(nodes, "waiting");
      await close(iterator);
      assert.deepEqual([await next, nodes.waiting, timers()], [{ value: undefined, done: true }, 0, 0]);
    }
  });
}

test("a signal still ends a call after another call has left it", async () => {
  const controller = new AbortController();
  const options = { signal: controller.signal };
  const waiting = new FakeNodes().client().properties("b", options);
  await new FakeNodes(() => SUCCESS).client().properties("b", options);
  assert.equal(getEventListeners(controller.signal, "abort").length, 1);
  controller.abort();
  await assert.rejects(waiting, { code: "cancelled" });
});

test("a write ends its lookup of the bucket's properties", async () => {
  for (const name of ["add", "batch"]) {
    // The lookup outlasts the write, because a pause for Retry-After extends its time.
    const nodes = new FakeNodes(({ method }) =>
      method === "GET" ? new Response(null, { status: 429, headers: { "retry-after": "60" } }) : 504,
    );
    await assert.rejects(CALLS[name](nodes.client({ timeoutMs: 50 })));
    await setImmediate();
    assert.equal(timers(), 0);
  }
});
