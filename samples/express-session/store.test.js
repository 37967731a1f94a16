// Tests the store in an Express application, against the nodes in COTERIE_URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { describe, test } from "node:test";
import { setInterval } from "node:timers/promises";
import { promisify } from "node:util";
import { Coterie } from "coterie-client";
import express from "express";
import session from "express-session";
import { CoterieStore, newer } from "./store.js";

/** @import { TestContext } from "node:test" */
/** @import { Bucket, StrongBucket } from "coterie-client" */
/** @import { Saved } from "./store.js" */

const HOUR_MS = 3_600_000;
/** Moves the expiry far enough that the store does not skip the touch. */
const TOUCH = `maxAge=${2 * HOUR_MS}`;
const coterie = new Coterie(process.env.COTERIE_URL?.split(",") ?? [], { timeoutMs: 60_000, attempts: 12 });

/** @returns {StrongBucket<Saved>} */
const strong = () => coterie.strongBucket("sessions");
const ordinary = () => coterie.bucket("sessions", newer);

/** Stops requests at one point, so that a test decides the order of a race. */
class Gate {
  #events = new EventEmitter();
  #waiting = 0;
  #isOpen = false;

  async pass() {
    if (this.#isOpen) return;
    this.#waiting++;
    this.#events.emit("arrival");
    await once(this.#events, "open");
  }

  async arrivals(count = 1) {
    while (this.#waiting < count) await once(this.#events, "arrival");
  }

  open() {
    this.#isOpen = true;
    this.#events.emit("open");
  }
}

/**
 * Starts an application with one user. Any error of the store fails the test, unless it takes it from `errors`.
 *
 * @param {TestContext} t
 * @param {StrongBucket<Saved> | Bucket<Saved>} bucket
 * @param {session.CookieOptions} cookie
 */
async function start(t, bucket, cookie = { maxAge: HOUR_MS }) {
  const gate = new Gate();
  /** @type {unknown[]} */
  const errors = [];
  const app = express();
  const store = new CoterieStore(bucket);
  app.use(session({ store, cookie, secret: randomUUID(), resave: false, saveUninitialized: false }));
  app.get("/", async (request, response) => {
    const { wait, maxAge, save, logout, ...fields } = request.query;
    if (wait) await gate.pass();
    Object.assign(request.session, fields);
    if (maxAge) request.session.cookie.maxAge = Number(maxAge);
    if (save) await new Promise((resolve) => request.session.save(resolve));
    const { cookie: _, ...data } = request.session;
    if (logout) request.session.destroy((error) => response.json({ loggedOut: !error }));
    else response.json(save ? { expires: (await bucket.get(request.sessionID)).expiresAt } : data);
  });
  /** @type {express.ErrorRequestHandler} */
  const recordError = (error, _request, response, _next) => {
    errors.push(error);
    if (!response.headersSent) response.status(500).json({});
  };
  app.use(recordError);
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => {
    server.close().closeAllConnections();
    assert.deepEqual(errors, []);
  });

  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  const login = await fetch(`http://127.0.0.1:${port}/?user=ann`);
  await login.text();
  const headers = { cookie: login.headers.get("set-cookie")?.split(";")[0] ?? "" };
  const id = /s%3A(.*)\./.exec(headers.cookie)?.[1] ?? assert.fail("no session cookie");
  const visit = async (query = "") => (await fetch(`http://127.0.0.1:${port}/?${query}`, { headers })).json();
  const hoursLeft = async () => Math.round((Number((await bucket.get(id)).expiresAt) - Date.now()) / HOUR_MS);
  return { id, visit, hoursLeft, gate, errors };
}

/**
 * Stops saves before their write, and after their read if they have one.
 *
 * @param {TestContext} t
 * @param {StrongBucket<Saved> | Bucket<Saved>} bucket
 */
function pauseSaves(t, bucket) {
  const gate = new Gate();
  const update = bucket.update.bind(bucket);
  /** @type {Bucket<Saved>["update"]} */
  const paused = (key, change, options) => update(key, (value) => gate.pass().then(() => change(value)), options);
  t.mock.method(bucket, "update", paused);
  const overwrite = bucket.overwrite.bind(bucket);
  /** @type {typeof overwrite} */
  const delayed = (...write) => gate.pass().then(() => overwrite(...write));
  t.mock.method(bucket, "overwrite", delayed);
  return gate;
}

for (const open of [strong, ordinary]) {
  describe(`${open.name} keys`, () => {
    test("a session keeps its changes until the logout", async (t) => {
      const { visit } = await start(t, open());
      await visit("theme=dark");
      assert.deepEqual(await visit(), { user: "ann", theme: "dark" });
      assert.deepEqual(await visit("logout=1"), { loggedOut: true });
      assert.deepEqual(await visit(), {});
    });

    test("a session expires with its cookie", async (t) => {
      const { visit, hoursLeft } = await start(t, open());
      assert.equal(await hoursLeft(), 1);
      await visit(`maxAge=${-HOUR_MS}`);
      assert.deepEqual(await visit(), {});
    });

    test("an idle session disappears", { timeout: 180_000 }, async (t) => {
      const bucket = open();
      const { id } = await start(t, bucket, { maxAge: 1000 });
      for await (const _ of setInterval(50, null, { signal: t.signal })) if (!(await bucket.get(id)).value) break;
    });

    test("a session whose cookie has no expiry lasts a day", async (t) => {
      const { hoursLeft } = await start(t, open(), {});
      assert.equal(await hoursLeft(), 24);
    });

    test("a save in the middle of a request keeps the expiry of the last touch", async (t) => {
      const bucket = open();
      const { id, visit } = await start(t, bucket);
      await visit(`maxAge=${5 * HOUR_MS}`);
      const { expiresAt } = await bucket.get(id);
      assert.deepEqual(await visit("save=1"), { expires: expiresAt?.toISOString() });
    });

    test("a touch renews a session after two parallel saves", async (t) => {
      const bucket = open();
      const { visit, hoursLeft } = await start(t, bucket);
      const writes = pauseSaves(t, bucket);
      const saves = Promise.all([visit("theme=dark"), visit("theme=light")]);
      await writes.arrivals(2);
      writes.open();
      const saved = await saves;

      const seen = await visit(`maxAge=${5 * HOUR_MS}`);

      assert.ok(saved.map((data) => JSON.stringify(data)).includes(JSON.stringify(seen)));
      assert.equal(await hoursLeft(), 5);
    });

    test("parallel touches and a save all succeed", async (t) => {
      const { visit } = await start(t, open());
      await Promise.all([TOUCH, TOUCH, TOUCH, "theme=dark", TOUCH, TOUCH, TOUCH].map((query) => visit(query)));
      assert.deepEqual(await visit(), { user: "ann", theme: "dark" });
    });

    test("a save succeeds although a touch precedes each of its attempts", async (t) => {
      const bucket = open();
      const { id, visit } = await start(t, bucket);
      const gate = pauseSaves(t, bucket);
      const touches = t.mock.method(gate, "pass", () => bucket.touch(id, { ttl: "2h" }));
      await visit("theme=dark");
      assert.deepEqual(await visit(), { user: "ann", theme: "dark" });
      assert.equal(touches.mock.callCount(), 1);
    });

    test("a touch is skipped only if it would hardly extend the session", async (t) => {
      const bucket = open();
      const store = new CoterieStore(bucket);
      const { id } = await start(t, bucket);
      const { mock } = t.mock.method(bucket, "touch", async () => true);
      const counts = [];
      for (const extensionMs of [0, 1000, 50_000, -1000]) {
        const loaded = (await promisify(store.load).call(store, id)) ?? assert.fail("no session");
        loaded.cookie.expires = new Date(Number(loaded.cookie.expires) + extensionMs);
        await promisify(store.touch).call(store, id, loaded);
        counts.push(mock.callCount());
      }
      assert.deepEqual(counts, [0, 0, 1, 2]);
    });

    for (const [write, query] of Object.entries({ touch: `wait=1&${TOUCH}`, save: "wait=1&theme=dark" })) {
      test(`the ${write} of a request that began before the logout does not undo it`, async (t) => {
        const { visit, gate } = await start(t, open());
        const slow = visit(query);
        await gate.arrivals();
        await visit("logout=1");
        gate.open();
        await slow;
        assert.deepEqual(await visit(), {});
      });
    }

    test("touches at the same time as the logout do not undo it", async (t) => {
      for (let round = 0; round < 5; round++) {
        const { visit } = await start(t, open());
        await Promise.all([TOUCH, TOUCH, "logout=1", TOUCH, TOUCH].map((query) => visit(query)));
        assert.deepEqual(await visit(), {});
      }
    });

    test(`a logout just before the write of a save ${open === strong ? "wins" : "loses"}`, async (t) => {
      const bucket = open();
      const { visit } = await start(t, bucket);
      const writes = pauseSaves(t, bucket);
      const save = visit("theme=dark");
      await writes.arrivals();
      await visit("logout=1");
      writes.open();
      await save;
      assert.deepEqual(await visit(), open === strong ? {} : { user: "ann", theme: "dark" });
    });
  });
}

test("failures reach the application", async (t) => {
  const bucket = strong();
  const { visit, errors } = await start(t, bucket);
  const failure = new Error("unavailable");
  const fail = () => Promise.reject(failure);
  for (const method of /** @type {const} */ (["overwrite", "touch", "delete"])) t.mock.method(bucket, method, fail);
  await visit("theme=dark");
  await visit(TOUCH);
  assert.deepEqual(await visit("logout=1"), { loggedOut: false });
  t.mock.method(bucket, "get", fail);
  await visit();
  assert.deepEqual(errors.splice(0), [failure, failure, failure]);
});

test("the merge prefers the later save, in either order", () => {
  /** @type {(savedAt: number, originalMaxAge: number) => Saved} */
  const saved = (savedAt, originalMaxAge) => ({ savedAt, data: { cookie: { originalMaxAge } } });
  const [first, second, tie] = [saved(9, 0), saved(10, 0), saved(10, 1)];
  assert.deepEqual([newer(first, second), newer(second, first)], [second, second]);
  assert.equal(newer(second, tie), newer(tie, second));
});
