// Concurrent calls that share requests.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { execFile } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import http, { type ClientRequest } from "node:http";
import { type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { type Bucket, bytes, Coterie, text } from "coterie-client";
import { mock, VISIT } from "./mock.js";
import { busyClient, frame, MULTIPLEX, type Received, receive } from "./sharing-node.js";

const gets = (bucket: Bucket<string>, keys: Iterable<string>) => [...keys].map((key) => bucket.get(key));
const values = async (calls: Promise<{ value?: unknown }>[]) => (await Promise.all(calls)).map(({ value }) => value);
const problem = (code: string, fields = {}) => JSON.stringify({ type: `urn:coterie:problem:${code}`, ...fields });
const UNKNOWN = { code: "unreachable", mayHaveApplied: true };

function stopClock(context: TestContext): { nowMs: number } {
  const clock = { nowMs: 0 };
  context.mock.method(performance, "now", () => clock.nowMs);
  return clock;
}

/** Calls `listener` synchronously for each request of `node:http`, as instrumentation does. */
function onRequest(context: TestContext, listener: (request: ClientRequest) => void): void {
  const onMessage = (message: unknown) => listener((message as { request: ClientRequest }).request);
  subscribe("http.client.request.created", onMessage);
  context.after(() => unsubscribe("http.client.request.created", onMessage));
}

test("four calls start at once, and further ones share unless they are alone", async (context) => {
  const { bucket, requestsOf } = await busyClient(context, {}, 0);
  let started = 0;
  onRequest(context, () => started++);
  const calls = gets(bucket, "abcdefg");
  assert.equal(started, 4);
  assert.equal(await requestsOf(() => calls), "a b c d e+f+g");
  assert.deepEqual(await values(calls), [..."abcdefg"]);
  assert.equal(await requestsOf(() => gets(bucket, "a")), "a");
});

test("a call that finds no other one is a plain request", async (context) => {
  const { bucket, requestsOf, received } = await busyClient(context);
  await requestsOf(() => [bucket.overwrite("a", "new")]);
  const [{ isShared, headers, bodies }] = received;
  assert.deepEqual([isShared, headers["coterie-overwrite"], bodies], [false, "true", "new"]);
});

test("calls do not wait for the end of a long turn", async (context) => {
  const clock = stopClock(context);
  const { bucket, requestsOf } = await busyClient(context);
  const calls = gets(bucket, "a");
  clock.nowMs += 1;
  calls.push(bucket.get("b"));
  await new Promise(process.nextTick);
  assert.equal(await requestsOf(() => [...calls, ...gets(bucket, "cd")]), "a+b c+d");
});

test("nothing is shared if the option says so, or with fetch", async (context) => {
  for (const options of [{ shareRequests: false }, { fetch }]) {
    const { bucket, requestsOf } = await busyClient(context, options);
    assert.equal(await requestsOf(() => gets(bucket, "ab")), "a b");
  }
  assert.throws(() => new Coterie("http://127.0.0.1:1", { shareRequests: "no" as never }), /shareRequests is 'no'/);
});

test("each entry has its own headers, body and result", async (context) => {
  const { bucket, next } = await busyClient(context, { token: "secret" });
  const put = bucket.put({ key: "a/é", version: "seen" }, "né", { ttl: "1h" });
  const [deletion, missing, partial] = [bucket.delete("b"), bucket.get("c"), bucket.get("d")];
  const rejected = assert.rejects(bucket.add("e", "x"), { code: "too-many-siblings", mayHaveApplied: false });
  const request = await next();
  const [first, second] = request.entries.map(({ "coterie-attempt": attempt, ...fields }) => ({ attempt, fields }));
  const own = { "content-type": text.contentType, "coterie-ttl": "1h", "coterie-context": "seen", length: 3 };
  assert.deepEqual(first.fields, { method: "PUT", path: "/v1/kv/b/a%2F%C3%A9", ...own });
  assert.deepEqual(second.fields, { method: "DELETE", path: "/v1/kv/b/b", "coterie-overwrite": "true" });
  assert.notEqual(first.attempt, second.attempt);
  assert.deepEqual([request.bodies, request.headers.authorization], ["néx", "Bearer secret"]);
  request.response.setHeader("coterie-coordinator", "n1");
  const results = frame(
    { index: 4, status: 409, body: problem("too-many-siblings") },
    { index: 3, body: "old", "coterie-partial": "true" },
    { index: 2, status: 404 },
    { index: 1, status: 204, "coterie-context": "deleted" },
    { index: 0, status: 204, "coterie-context": "written" },
  );
  request.write(results).end();
  assert.deepEqual([(await put).version, (await deletion).version], ["written", "deleted"]);
  assert.deepEqual([await values([missing, partial]), (await partial).partial], [[undefined, "old"], true]);
  await rejected;
});

test("only calls with equal tokens, quorums and headers share", async (context) => {
  const { client, bucket, requestsOf } = await busyClient(context);
  const other = client.withHeaders({ authorization: "Bearer other" }).bucket("b", { codec: text });
  const strict = client.bucket("b", { codec: text, r: "all" });
  const traced = (key: string) => bucket.get(key, { headers: { traceparent: key } });
  const calls = () => [...gets(bucket, "ab"), ...gets(other, "cd"), ...gets(strict, "ef"), traced("g"), traced("h")];
  assert.equal(await requestsOf(calls), "a+b c+d e+f g h");
});

test("a call that an entry cannot express goes alone", async (context) => {
  const { client, bucket, requestsOf } = await busyClient(context);
  const watchOnce = (watch: AsyncGenerator<unknown>) => watch.next().then(() => watch.return(undefined));
  const calls: ((key: string) => Promise<unknown>)[] = [
    (key) => client.strongBucket("b", { codec: text }).get(key),
    (key) => client.send("GET", `/v1/kv/b/${key}`),
    (key) => watchOnce(bucket.watch(key)),
    (key) => bucket.touch(key, { ttl: "1h" }),
    (key) => client.maps("b").update(key, VISIT).catch(Boolean),
    (key) => bucket.add(key, "x".repeat(16_385)),
    (key) => bucket.get(key, { headers: { "coterie-context": "x".repeat(16_385) } }),
    (key) => bucket.add(key, "x", { ttl: " 1h" }),
    ...["accept", "range", "if-match", "content-type", "coterie-fence", "coterie-explain", "coterie-ttl"].map(
      (name) => (key: string) => bucket.get(key, { headers: { [name]: "x" } }),
    ),
  ];
  for (const call of calls) assert.equal(await requestsOf(() => [call("a"), call("b")]), "a b", `${call}`);
  await assert.rejects(bucket.add("a", "x", { ttl: "\n" }), { code: "ERR_INVALID_CHAR" });
});

test("a request has at most 64 entries and 60 KiB", async (context) => {
  stopClock(context);
  const { bucket, requestsOf } = await busyClient(context, { maxConnections: 100 });
  assert.equal(await requestsOf(() => gets(bucket, `${"a".repeat(64)}bc`)), `${"a+".repeat(63)}a b+c`);
  assert.equal(await requestsOf(() => [..."abcde"].map((key) => bucket.add(key, "x".repeat(16_384)))), "a+b+c d+e");
});

test("a result does not wait for later ones, however the response is cut", async (context) => {
  const { client, next } = await busyClient(context);
  const [slow, first, empty] = [..."abc"].map((key) => client.bucket("b", { codec: bytes }).get(key));
  const request = await next();
  for (const byte of Buffer.from(frame({ index: 1, body: "é\n" }, { index: 2 }))) {
    request.write(Uint8Array.of(byte));
    await setImmediate();
  }
  assert.deepEqual(await values([first, empty]), [text.encode("é\n"), new Uint8Array()]);
  request.write(frame({ index: 0, body: "late" }));
  assert.deepEqual((await slow).value?.buffer, text.encode("late").buffer);
});

test("shared requests reuse their connection, even if a response ends after its last result", async (context) => {
  const { bucket, next } = await busyClient(context);
  const sent: ClientRequest[] = [];
  onRequest(context, (request) => sent.push(request));
  for (let round = 0; round < 2; round++) {
    const calls = gets(bucket, "ab");
    const response = (await next()).write(frame({ index: 0 }, { index: 1 }));
    await Promise.all(calls);
    response.end();
    await once(sent[round], "close");
    await setImmediate();
  }
  assert.ok(sent[1].reusedSocket);
});

test("a write that ends while it waits is not sent", async (context) => {
  const { bucket, requestsOf } = await busyClient(context);
  const controller = new AbortController();
  const cancelled = bucket.add("a", "x", { signal: controller.signal });
  controller.abort();
  const rejected = assert.rejects(cancelled, { code: "cancelled", mayHaveApplied: false });
  assert.equal(await requestsOf(() => [rejected, ...gets(bucket, "bc")]), "b+c");
});

test("a write that ends while its request connects is not sent, but the others are", async (context) => {
  const { bucket, requestsOf } = await busyClient(context);
  const controller = new AbortController();
  onRequest(context, ({ method }) => method === "POST" && controller.abort());
  const cancelled = bucket.add("a", "x", { signal: controller.signal });
  const rejected = assert.rejects(cancelled, { code: "cancelled", mayHaveApplied: false });
  assert.equal(await requestsOf(() => [rejected, bucket.add("b", "x"), bucket.get("c")]), "b+c");
});

for (const last of ["result", "cancellation"]) {
  test(`a call that ends only stops listening, and the last ${last} closes the exchange`, async (context) => {
    const { bucket, next } = await busyClient(context);
    const [first, second] = [new AbortController(), new AbortController()];
    const write = bucket.add("a", "x", { signal: first.signal });
    const [other, final] = [bucket.get("b"), bucket.get("c", { signal: second.signal })];
    const request = await next();
    first.abort();
    await assert.rejects(write, { code: "cancelled", mayHaveApplied: true });
    request.write(frame({ index: 1, body: "b" }));
    assert.equal((await other).value, "b");
    if (last === "result") request.write(frame({ index: 2 }));
    else second.abort();
    await Promise.all([final.catch(Boolean), once(request.response, "close")]);
  });
}

const FAULTS: Record<string, (request: Received) => unknown> = {
  "a broken connection": ({ response }) => response.destroy(),
  "an early end": ({ response }) => response.end(),
  "a short body": (request) => request.write('[{"index":1,"status":204,"length":2}]\nx').end(),
  "an index out of range": (request) => request.write(frame({ index: 3 })),
  "a repeated index": (request) => request.write(frame({ index: 0 })),
  "a missing status": (request) => request.write('[{"index":1}]\n'),
  "a huge length": (request) => request.write(frame({ index: 1, length: 2 ** 22 + 1 })),
  "a negative length": (request) => request.write(frame({ index: 1, length: -1 })),
  "an endless line": (request) => request.write(" ".repeat(2 ** 22 + 1)),
  "a line that is no JSON": (request) => request.write("<html>\n"),
  "a line that is no array": (request) => request.write("{}\n"),
  "a redirected write": (request) => request.write(frame({ index: 1, status: 303 })),
};

for (const [name, fault] of Object.entries(FAULTS)) {
  test(`after ${name}, only the calls without a result fail`, async (context) => {
    const { bucket, next } = await busyClient(context, { attempts: 1 });
    const [first, write, read] = [bucket.add("a", "x"), bucket.add("b", "x"), bucket.get("c")];
    const request = await next();
    const closed = once(request.write(frame({ index: 0, status: 204 })), "close");
    await first;
    fault(request);
    await Promise.all([assert.rejects(write, UNKNOWN), assert.rejects(read, { mayHaveApplied: false }), closed]);
  });
}

test("a write without a result is resent with its next attempt", async (context) => {
  const { bucket, next } = await busyClient(context);
  const writes = [bucket.add("a", "x"), bucket.add("b", "x")];
  const request = await next();
  request.write(frame({ index: 0, status: 204 })).end();
  const resend = await next();
  const id = request.entries[1]["coterie-attempt"].replace(/\.1$/, "");
  assert.match(`${resend.keys} ${resend.headers["coterie-attempt"]}`, new RegExp(`^b ${id}\\.2;age=`));
  resend.succeed();
  await Promise.all(writes);
});

test("the writes of a request that cannot connect are not applied", async (context) => {
  const { bucket, server } = await busyClient(context, { attempts: 1 });
  server.close();
  const unsent = { code: "unreachable", mayHaveApplied: false };
  await Promise.all([..."ab"].map((key) => assert.rejects(bucket.add(key, "x"), unsent)));
});

test("a request that cannot start fails only its calls", async (context) => {
  const { bucket } = await busyClient(context, { attempts: 1 });
  context.mock.method(http, "request", () => assert.fail("an interceptor has failed"));
  const unsent = { detail: /an interceptor has failed/, mayHaveApplied: false };
  await Promise.all([..."ab"].map((key) => assert.rejects(bucket.add(key, "x"), unsent)));
});

test("a large value is read alone, and mostly large ones pause the sharing of gets", async (context) => {
  const clock = stopClock(context);
  const node = await busyClient(context, { attempts: 1 });
  const { bucket, requestsOf } = node;
  node.respond = (request) => {
    const results = request.keys.map((key, index) => ({ index, status: key === "L" ? 303 : 200 }));
    return request.isShared ? request.write(frame(...results)).end() : request.succeed();
  };
  assert.deepEqual(await values(gets(bucket, "La")), ["L", ""]);
  assert.equal(await requestsOf(() => gets(bucket, "LLa")), "L L L+L+a");
  assert.equal(await requestsOf(() => [...gets(bucket, "ab"), bucket.delete("c"), bucket.delete("d")]), "a b c+d");
  clock.nowMs += 1000;
  assert.equal(await requestsOf(() => gets(bucket, "ab")), "a+b");
});

for (const [status, mayHaveApplied] of [
  [401, false],
  [429, false],
  [502, true],
] as const) {
  test(`an outer ${status} is the response to each call`, async (context) => {
    const node = await busyClient(context, { attempts: 1 });
    node.respond = ({ response }) => response.writeHead(status).end(problem("outer"));
    const rejected = (key: string) =>
      assert.rejects(node.bucket.add(key, "x"), { code: "outer", status, mayHaveApplied });
    for (let round = 0; round < 2; round++) assert.equal(await node.requestsOf(() => [..."ab"].map(rejected)), "a+b");
  });
}

for (const status of [302, 307, 400, 401, 403, 404, 405, 413, 415, 501]) {
  test(`after a gateway's ${status}, calls go alone for a minute`, async (context) => {
    const clock = stopClock(context);
    const node = await busyClient(context, { attempts: 1 });
    node.respond = (request) => {
      if (!request.isShared) return request.succeed();
      request.response.removeHeader("coterie-cluster");
      request.response.writeHead(status).end();
    };
    const calls = () => [node.bucket.get("a"), node.bucket.add("b", "x")];
    assert.equal(await node.requestsOf(calls), "a a+b b");
    clock.nowMs += 59_999;
    assert.equal(await node.requestsOf(calls), "a b");
    clock.nowMs += 1;
    assert.equal(await node.requestsOf(calls), "a a+b b");
  });
}

for (const fault of ["is foreign", "has another content type"]) {
  test(`a success that ${fault} acknowledges no write, and gets go alone`, async (context) => {
    const node = await busyClient(context, { attempts: 1 });
    node.respond = (request) => {
      if (request.isShared && fault === "is foreign") request.response.removeHeader("coterie-cluster");
      else if (request.isShared) request.response.writeHead(200, { "content-type": "text/html" });
      request.succeed();
    };
    const calls = () => [node.bucket.get("a"), assert.rejects(node.bucket.add("b", "x"), UNKNOWN)];
    assert.equal(await node.requestsOf(calls), "a a+b");
    assert.equal(await node.requestsOf(() => gets(node.bucket, "ab")), "a b");
  });
}

test("a caller's context reaches only its own continuation and its plain requests", async (context) => {
  const node = await busyClient(context);
  node.respond = (request) =>
    request.isShared ? request.write(frame({ index: 0 }, { index: 1, status: 303 })).end() : request.succeed();
  const storage = new AsyncLocalStorage<string>();
  const seen: string[] = [];
  onRequest(context, ({ path }) => seen.push(`${path} ${storage.getStore()}`));
  const call = (key: string, headers = {}) =>
    storage.run(key, () => node.bucket.get(key, { headers }).then(() => storage.getStore()));
  assert.deepEqual(await Promise.all([call("a"), call("b"), call("c", { traceparent: "c" })]), [..."abc"]);
  assert.deepEqual(seen.sort(), ["/v1/batch undefined", "/v1/kv/b/b b", "/v1/kv/b/c c"]);
});

test("a process exits although a response with all its results never ends", async (context) => {
  const { url } = await mock(context, async (incoming, response) => {
    const request = await receive(incoming, response);
    if (request.isShared) request.write(frame(...request.keys.map((_, index) => ({ index, body: "1" }))));
    else response.end("1");
  });
  const program = `
    const bucket = new (require("coterie-client").Coterie)("${url}").bucket("b");
    Promise.all([..."abcdefgh"].map((key) => bucket.get(key))).then(() => setImmediate(() => setImmediate(() =>
      console.log(process.getActiveResourcesInfo().filter((type) => /TCP|Timeout/.test(type))))));`;
  assert.equal((await promisify(execFile)(process.execPath, ["--input-type=commonjs", "-e", program])).stdout, "[]\n");
});

test("real nodes serve shared writes, values of any size, siblings, maps and missing keys", async (context) => {
  const client = new Coterie(process.env.NODE1 ?? "", { timeoutMs: 60_000 });
  const name = `sharing-${Date.now()}`;
  const bucket = client.bucket<string>(name, (a, b) => [a, b].sort().join(), { codec: text });
  const statuses = new Set<unknown>();
  onRequest(context, (request) => {
    if (request.getHeader("content-type") !== MULTIPLEX) return;
    request.on("response", ({ statusCode }) => statuses.add(statusCode));
  });
  const keys = Array.from({ length: 20 }, (_, index) => `k/${index} é`);
  await Promise.all([...keys.map((key) => bucket.add(key, key)), bucket.add("two", "a"), bucket.add("two", "b")]);
  await Promise.all([bucket.add("large", "x".repeat(40_000)), client.maps(name).update("map", VISIT)]);
  const [reads, map] = [gets(bucket, [...keys, "two", "large", "missing"]), client.maps(name).get("map")];
  assert.deepEqual(await values(reads), [...keys, "a,b", "x".repeat(40_000), undefined]);
  assert.equal((await map).value?.counters.visits, 1);
  await Promise.all(reads.map(async (read) => bucket.delete(await read)));
  assert.deepEqual(new Set(await values(gets(bucket, keys))), new Set([undefined]));
  assert.deepEqual(statuses, new Set([200]));
});
