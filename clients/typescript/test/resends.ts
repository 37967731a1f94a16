// What a resend and a repeated call send, against mock nodes.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Coterie } from "coterie-client";
import { FakeNodes, mock, named, VISIT } from "./mock.js";

/** Replaces the random ids by letters, in the order of their first use. */
function lettered(tags: unknown[]): string {
  const ids = [...new Set(tags.join().match(/\b[0-9a-f]{16}\b/g))];
  return ids.reduce(
    (all, id, index) => all.replaceAll(id, "abcdefgh".charAt(index)),
    tags.join(" ").replace(/;age=\d+/g, "+"),
  );
}

test("each write that may be resent has a new id, never that of a default header", async (context) => {
  const tags: unknown[] = [];
  const { url } = await mock(context, ({ method, headers }, response) => {
    if (method === "PUT" || method === "POST") tags.push(headers["coterie-attempt"] ?? "none");
    response.end('{"status":204}');
  });
  const headers = { "Coterie-Attempt": "own.7" };
  const client = new Coterie(url, { headers }).withHeaders(headers);
  for (const resend of [true, false]) {
    const bucket = client.bucket<number>("b", Math.max, { resend });
    await bucket.put(await bucket.add("k", 1), 2);
    await bucket.overwrite("k", 3);
    await bucket.update("k", () => 4);
    await client.maps("b", { resend }).update("k", { enable: ["a"] }, { once: "order-17" });
    await client.batch().add(bucket, "k", 5).send();
    assert.equal(lettered(tags.splice(0)), resend ? "a.1 b.1 c.1 d.1 e.1 f.1" : "none none none none none none");
  }
  await client.strongBucket("b").overwrite("k", 1);
  await client.send("PUT", "/v1/kv/b/k");
  await client.send("PUT", "/v1/kv/b/k", { headers });
  assert.equal(lettered(tags), "none none own.7");
});

test("the rejection of a resend names the first failure", async () => {
  const script = [504, 400, 504, '{"status":409}'];
  const client = new FakeNodes(() => script.shift()).client();
  const bucket = client.bucket<number>("b");
  const expected = { mayHaveApplied: true, message: /resent after .*http-504/ };
  await assert.rejects(bucket.delete("k"), expected);
  await assert.rejects(client.batch().delete(bucket, "k").sendOrFail(), expected);
});

test("the attempt on a frozen node is abandoned before the next one is sent", async () => {
  const events: unknown[] = [];
  let frozen: string | undefined;
  const fetch = async (url: string, { method, headers, signal }: RequestInit) => {
    if (method === "PUT") {
      frozen ??= new URL(url).port;
      events.push(new Headers(headers).get("coterie-attempt"));
      signal?.addEventListener("abort", () => events.push("abandoned"));
    }
    return new URL(url).port === frozen ? new Promise<never>(() => {}) : named(new Response("{}"));
  };
  const client = new Coterie(["http://127.0.0.1:1", "http://127.0.0.1:2"], { fetch, timeoutMs: 3_600_000 });
  await client.bucket<number>("b", Math.max).add("k", 1);
  assert.equal(lettered(events), "a.1 abandoned a.2+");
});

test("concurrent sends of a batch take turns, and return each result once", async () => {
  const script = ['{"status":204}\n{"status":403}'];
  const client = new FakeNodes(() => script.shift() ?? '{"status":204}\n{"status":204}').client();
  const maps = client.maps("b");
  const batch = client.batch().update(maps, "a", VISIT).update(maps, "b", VISIT).delete(maps, { key: "absent" });
  const sends = await Promise.all([batch.send(), batch.update(maps, "c", VISIT).send(), batch.send()]);
  assert.deepEqual(
    sends.map((results) => results.map(({ key }) => key).join()),
    ["a,b,absent", "c", ""],
  );
  const additions = await Promise.all(["d", "e", "f"].map((key) => batch.update(maps, key, VISIT).send()));
  assert.equal(additions.flatMap((results) => results.map(({ key }) => key)).join(), "d,e,f");
});

test("a cancelled batch drops the parts and reads that have succeeded", async () => {
  const script = ['{"status":200}', undefined, 504, '{"status":204}\n{"status":204}'];
  const controller = new AbortController();
  const client = new FakeNodes(() => script.shift()).on("waiting", () => controller.abort()).client();
  const bucket = client.bucket<number>("b", Math.max, { w: 1 });
  const batch = client.batch().get(client.maps("b"), "read").add(bucket, "kept", 1);
  await assert.rejects(batch.sendOrFail({ signal: controller.signal }), { code: "cancelled", mayHaveApplied: true });
  const results = await batch.add(bucket, "read", 1).sendOrFail();
  assert.equal(results.map(({ key }) => key).join(), "kept,read");
});

test("the request id of a call or a view is sent unchanged", async () => {
  const nodes = new FakeNodes(() => "1");
  const headers = { "Coterie-Request-Id": "pay-1" };
  await nodes.client().strongBucket("b").overwrite("k", 2, { headers });
  await nodes.client().withHeaders(headers).maps("b").update("k", VISIT, { once: true });
  for (const request of nodes.requests) assert.equal(request.headers.get("coterie-request-id"), "pay-1");
});
