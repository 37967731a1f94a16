// What only this client must reject. Nothing here sends a request.
import assert from "node:assert/strict";
import { Coterie, json, text } from "coterie-client";

const url = "http://127.0.0.1:1";
const client = new Coterie(url, { fetch: async () => new Response("1") });
const bucket = client.bucket<unknown>("b", (first) => first);

for (const key of ["", ".", ".."]) await assert.rejects(bucket.delete(key), /the key is/);
for (const value of [new Set([1]), { a: new Map() }, NaN])
  await assert.rejects(bucket.add("k", value), /cannot represent/);
await assert.rejects(
  bucket.update("k", () => undefined),
  /use delete/,
);
await assert.rejects(client.maps("b").update("k", {}, { once: "" }), /1 to 64/);
assert.throws(() => json().decode(text.encode("[-9007199254740993]")), /exceeds 2\^53/);
assert.deepEqual(json().decode(text.encode('["9007199254740993",0.30000000000000004]')), [
  "9007199254740993",
  0.1 + 0.2,
]);
assert.throws(() => client.maps("b", { W: 3 } as object), /'W' is unknown/);
assert.throws(() => new Coterie(`${url},${url}`), /the URL is/);
assert.throws(() => new Coterie(url, { attempts: 0 }), /attempts is 0/);

const stalled = new Coterie(url, { maxConnections: 1, fetch: () => new Promise(() => {}) }).maps("b");
for (let request = 0; request <= 100_000; request++) void stalled.get("k");
await assert.rejects(stalled.get("k"), { code: "overloaded" });
process.exit();
