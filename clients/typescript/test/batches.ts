// Concurrent flushes, their memory, and expired ids. The scenarios have the rules that all clients share.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { inspect } from "node:util";
import type { BatchResult } from "coterie-client";
import { FakeNodes, type FakeRequest, VISIT } from "./mock.js";

const keysOf = (results: BatchResult[]) => results.map(({ key }) => key).join();

/** Holds the key "slow", rejects "bad", and accepts the others. */
function respond({ body }: FakeRequest): string | undefined {
  if (body.includes('"slow"')) return undefined;
  return body.replace(/.+/g, (line) => `{"status":${line.includes('"bad"') ? 400 : 204}}`);
}

test("a flush waits for earlier calls, and sends what was added meanwhile", async () => {
  for (const first of ["flush", "send"] as const) {
    const nodes = new FakeNodes(respond);
    const client = nodes.client();
    const maps = client.maps("b");
    const batch = client.batch().update(maps, "a", VISIT);
    const calls = [batch[first](), batch.update(maps, "b", VISIT).flush(), batch.flush()];
    assert.deepEqual((await Promise.all(calls)).map(keysOf), ["a", "b", ""]);
    assert.equal(nodes.requests.length, 2);
  }
});

test("a flush throws at its timeout, whether it waits or sends", async () => {
  const nodes = new FakeNodes(respond);
  const client = nodes.client();
  const batch = client.batch().update(client.maps("b"), "slow", VISIT);
  const controller = new AbortController();
  const running = batch.flush({ signal: controller.signal });
  await once(nodes, "waiting");
  await assert.rejects(batch.flush({ timeoutMs: 5 }), { code: "timeout", mayHaveApplied: false });
  controller.abort();
  await assert.rejects(running, { code: "cancelled", mayHaveApplied: true });
  await assert.rejects(batch.flush({ timeoutMs: 5 }), { code: "timeout", mayHaveApplied: true });
});

test("a batch keeps no request that a flush has finished", async () => {
  const client = new FakeNodes(respond).client();
  const maps = client.maps("b");
  const batch = client.batch().update(maps, "sent", VISIT);
  await batch.send();
  const keys = () => inspect(batch, { depth: 3 }).match(/'(b\/)?(sent|good|bad)'/g);
  batch.update(maps, "good", VISIT).get(maps, "bad");
  assert.ok(keys());
  assert.equal(keysOf(await batch.flush()), "good,bad");
  assert.equal(keys(), null);
});

test("a write with an unknown outcome fails once it is too old", async (context) => {
  let [minutes, status] = [0, 429];
  context.mock.method(Date, "now", () => minutes * 60_000);
  const nodes = new FakeNodes(({ body }) => body.replace(/.+/g, `{"status":${status}}`));
  const client = nodes.client({ attempts: 1 });
  const maps = client.maps("b");
  const batch = client.batch().update(maps, "old", VISIT);
  await batch.flush();
  [minutes, status] = [60, 503];
  await batch.delete(maps, "deleted").flush();
  minutes = 69;
  assert.ok((await batch.update(maps, "young", VISIT).flush()).every(({ pending }) => pending));
  [minutes, status] = [70, 204];
  const [old, deleted, ...others] = await batch.flush();
  assert.deepEqual([old.error?.code, old.error?.mayHaveApplied, old.pending], ["id-expired", true, undefined]);
  assert.equal(deleted.error?.code, "id-expired");
  assert.equal(keysOf(others.filter(({ error }) => !error)), "young");
  assert.match(nodes.requests.at(-1)?.body ?? "", /;age=60000"/);
  assert.doesNotMatch(nodes.requests.at(-1)?.body ?? "", /"old"/);
  assert.deepEqual(await batch.flush(), []);
});

test("a request through the option fetch names the client's version", async () => {
  const nodes = new FakeNodes(() => "{}");
  await nodes.client().send("GET", "/");
  await nodes.client().send("GET", "/", { headers: { "User-Agent": "shop/1" } });
  const agents = nodes.requests.map(({ headers }) => headers.get("user-agent"));
  assert.match(agents.join(" "), /^coterie-typescript\/\d+\.\d+\.\d+\S* shop\/1$/);
});
