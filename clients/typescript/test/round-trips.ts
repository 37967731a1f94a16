// What is read and written back is unchanged, or the call fails. So is what is written and read back.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { bytes, type Codec, Coterie, DecodeError, json, text, type Versioned } from "coterie-client";
import { FakeNodes, named } from "./mock.js";

const SEEDS = Array.from({ length: 1000 }, (_, seed) => seed);

type Pick = <T>(choices: readonly T[]) => T;

function picker(seed: number): Pick {
  let count = 0;
  return (choices) => choices[createHash("sha256").update(`${seed}/${count++}`).digest()[0] % choices.length];
}

let stored: { type: string; body: Buffer };

const client = new Coterie("http://127.0.0.1:1", {
  timeoutMs: 3_600_000,
  async fetch(_url, { method, headers, body }) {
    if (method === "GET")
      return named(new Response(new Uint8Array(stored.body), { headers: { "content-type": stored.type } }));
    stored = { type: new Headers(headers).get("content-type") ?? "", body: Buffer.from(body as Uint8Array) };
    return named(new Response(null, { status: 204 }));
  },
});

async function rewrite<T>(codec: Codec<T>, type: string, body: Buffer) {
  stored = { type, body };
  const bucket = client.strongBucket("b", { codec });
  const written = await bucket.update("k", (value) => value as T);
  await bucket.put(written, written.value as T);
  return stored;
}

/** Each is written as JavaScript writes it, so that texts can be compared. Integer names would move to the front. */
const NAMES = ["a", "b", "c", "", "__proto__", "toJSON", "\\ud800"];
const SOURCES = String.raw`0 -0 0.1 1e+21 9007199254740993 0.1234567890123456789012 1e400 1e-400 NaN true null
"" "7" "é😀" "\ud800" "\u0000" "{\"a\":1,\"a\":2}" "2040-01-02T03:04:05Z"`.split(/\s/);

function source(pick: Pick, depth = 0): string {
  const kind = depth === 0 ? "object" : pick(["object", "array", "scalar", "scalar", "scalar"]);
  if (kind === "scalar" || depth === 3) return pick(SOURCES);
  const items = Array.from({ length: pick([0, 1, 2, 3]) }, () => source(pick, depth + 1));
  return kind === "array" ? `[${items}]` : `{${items.map((item) => `"${pick(NAMES)}":${item}`)}}`;
}

const VALUES = [0, -0, 0.1, 2 ** 60, 1e300, true, null, undefined, "", "é😀", "\ud800", "\ufeff", new Date(0)];
const OTHERS = [
  ...[NaN, Infinity, BigInt(1), Symbol("a"), new Date(NaN), new Map([[1, 2]]), new Set([1]), /a/, new Error("a")],
  ...[Uint8Array.of(1), Buffer.of(1), Float64Array.of(1), new ArrayBuffer(1), new Array(1), new URLSearchParams("a=1")],
];

function value(pick: Pick, depth = 0): unknown {
  const kind = pick(["object", "array", ...(depth === 0 ? [] : ["value", "value", "value", "other"])]);
  if (kind === "other") return pick<unknown>(OTHERS);
  if (kind === "value" || depth === 3) return pick<unknown>(VALUES);
  const items = Array.from({ length: pick([0, 1, 2, 3]) }, () => value(pick, depth + 1));
  return kind === "array" ? items : Object.fromEntries(items.map((item) => [pick(["a", "1", "__proto__"]), item]));
}

/** A date is written as its text, and a field that is undefined is omitted. */
function normal(item: unknown): unknown {
  if (item instanceof Date) return item.toISOString();
  if (Array.isArray(item)) return Array.from(item, normal);
  if (!item || Object.getPrototypeOf(item) !== Object.prototype) return item;
  return new Map(Object.entries(item).flatMap(([name, each]) => (each === undefined ? [] : [[name, normal(each)]])));
}

test("JSON is written back unchanged or not at all", async () => {
  let rewritten = 0;
  for (const seed of SEEDS) {
    const pick = picker(seed);
    const original = pick(["", "", "", "", "\ufeff"]) + source(pick);
    await rewrite(json(), "application/geo+json", Buffer.from(original)).then(
      () => rewritten++,
      (error) => assert.ok(error instanceof DecodeError || /cannot represent/.test(error), error),
    );
    assert.deepEqual([`${stored.body}`, stored.type, seed], [original, "application/geo+json", seed]);
  }
  assert.ok(rewritten > SEEDS.length / 3);
});

test("a value in a range or a batch is read and written back like the value of a get", async () => {
  const texts = [
    String.raw`"\\"`,
    String.raw`{"json":"}\",]","a\"json":[{"json":0}]}`,
    '{ "a" : 1 , "a" : 2 }',
    "1.50",
  ];
  for (const original of [...texts, ...SEEDS.slice(0, 300).map((seed) => source(picker(seed)))]) {
    const entry = `{"status":200,"key":"json","siblings":[{"json":${original},"contentType":"application/json"}]}`;
    const nodes = new FakeNodes(({ method, url, body }) => {
      if (method === "PUT") return new Response(null, { status: 204, headers: { "coterie-context": encodeURI(body) } });
      if (url.pathname === "/v1/batch") return `${entry}\n${entry}\n`;
      return url.search ? `{"keys":[${entry},${entry}]}` : original;
    }).client();
    for (const codec of [json(), bytes, { ...json() }] as Codec<unknown>[]) {
      const bucket = nodes.bucket("b@", { codec });
      const reads = [
        () => bucket.get("json"),
        async () => (await nodes.batch().get(bucket, "a").get(bucket, "json").flush())[1].get(bucket),
        async () => {
          const entries = bucket.range("a/");
          await entries.next();
          return (await entries.next()).value;
        },
      ];
      const writeBack = (seen: Versioned<unknown>) => bucket.put(seen, structuredClone(seen.value));
      const [expected, ...others] = await Promise.all(reads.map((read) => read().then(writeBack).catch(String)));
      assert.deepEqual([others, original], [[expected, expected], original]);
    }
  }
});

test("a value is read back unchanged or not written", () => {
  let written = 0;
  for (const seed of SEEDS) {
    const original = value(picker(seed));
    let body: Uint8Array;
    try {
      body = json().encode(original);
    } catch (error) {
      assert.ok(error instanceof TypeError);
      continue;
    }
    written++;
    assert.deepEqual([normal(json().decode(body)), seed], [normal(original), seed]);
  }
  assert.ok(written > SEEDS.length / 3);
});

test("text is read in its charset, and written back unchanged", async () => {
  const encoders: Record<string, (text: string) => Buffer> = {
    "utf-8": (each) => Buffer.from(each),
    "utf-16": (each) => Buffer.from(`\ufeff${each}`, "utf16le").swap16(),
    "utf-16le": (each) => Buffer.from(each, "utf16le"),
    "utf-16be": (each) => Buffer.from(each, "utf16le").swap16(),
    "iso-8859-1": (each) => Buffer.from(each, "latin1"),
  };
  for (const seed of SEEDS.slice(0, 200)) {
    const pick = picker(seed);
    const [charset, encode] = pick(Object.entries(encoders));
    const characters = [..."aé\0\x80\r", ...(charset.startsWith("utf") ? "€😀\ufeff\ufffd" : "")];
    const original = Array.from({ length: pick([0, 1, 2, 4]) }, () => pick(characters)).join("");
    const [type, body] = [`text/html; charset=${charset}`, encode(original)];
    const converted = { type: "text/html; charset=utf-8", body: Buffer.from(original) };
    assert.deepEqual([await rewrite(text, type, body), seed], [converted, seed]);
    assert.deepEqual(await rewrite(bytes, type, body), { type, body });
  }
});
