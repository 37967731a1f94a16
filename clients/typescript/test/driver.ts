// Runs each line of standard input as a step of clients/scenarios.txt, and prints its result.
import { createInterface } from "node:readline";
import { Coterie, CoterieError, type Expiry, type Options, text, type Versioned } from "coterie-client";
import * as cart from "./cart.js";

let client: Coterie;
let name: string;
let options: Options;
let expiry: Expiry;
let seen: Versioned<string[]>;

async function run(verb = "", key = "", ...words: string[]): Promise<unknown> {
  const { ttl, ...settings } = Object.fromEntries(words.map((word) => word.split(/=(.*)/)));
  if (verb === "connect") {
    const { token, region, failover, timeout = 60 } = settings;
    // With one connection, concurrent requests are queued, and a lookup that joined the queue would deadlock.
    client = new Coterie(key.split(","), {
      token,
      region,
      failOverToOtherRegions: !!failover,
      timeoutMs: timeout * 1000,
      maxConnections: 1,
    });
    return;
  }
  if (verb === "use") {
    [name, options, expiry] = [
      key,
      { ...settings, resend: settings.resend ? false : undefined },
      ttl ? { ttl: `${ttl}s` } : {},
    ];
    return;
  }
  const lists = client.bucket<string[]>(name, (a, b) => [...new Set([...a, ...b])], options);
  const bucket = verb.startsWith("strong-") ? client.strongBucket<string[]>(name) : lists;
  const maps = client.maps(name, options);
  switch (verb.replace("strong-", "")) {
    case "get":
      seen = await bucket.get(key);
      return seen.value?.sort().join(" ") ?? "missing";
    case "text":
      return (await client.bucket<string>(name, (a, b) => [a, b].sort().join("|"), { codec: text }).get(key)).value;
    case "put-seen":
      return bucket.put(seen, [key], expiry);
    case "delete-seen":
      return bucket.delete(seen);
    case "add":
      return lists.add(key, words, expiry);
    case "overwrite":
      return bucket.overwrite(key, words, expiry);
    case "update":
      return Promise.all(words.map((item) => bucket.update(key, (old = []) => [...old, item])));
    case "delete":
      return bucket.delete(key);
    case "keys": {
      const keys = [];
      for await (const found of bucket.keys(key, { pageSize: 2 })) keys.push(found);
      return keys.join(" ");
    }
    case "touch":
      return `${await bucket.touch(key, { expiresAt: new Date(Date.now() + 3_600_000) })}`;
    case "expires":
      return `${(await bucket.get(key)).expiresAt !== undefined}`;
    case "count":
      return maps.update(key, { increment: { n: 1 } }, { once: words.includes("once"), ...expiry });
    case "map-fill":
      return maps.update(key, { assign: { title: "Home" }, enable: ["a", "b"] });
    case "map-trim":
      return maps.update(key, { clear: ["n"], disable: ["a"] }, { seen: await maps.get(key) });
    case "map-swap":
      return maps.update(key, { disable: ["a"], enable: ["c"] }, { once: true });
    case "tracked-add":
      return `${(await lists.tracked((view) => view.add(key, words))).resent}`;
    case "tracked-count":
      return `${(await maps.tracked((view) => view.update(key, { increment: { n: 1 } }, { once: true }))).resent}`;
    case "map": {
      const { value } = await maps.get(key);
      return value ? [value.counters.n ?? 0, ...Object.values(value.registers), ...value.flags].join(" ") : "0";
    }
    case "cart-add":
      return cart.add(key, words.join());
    case "cart-remove":
      return cart.remove(key, words.join());
    case "cart":
      return (await cart.items(key)).join(" ");
    default:
      throw new Error(`unknown step: ${verb}`);
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  try {
    const result = await run(...line.split(" "));
    console.log(typeof result === "string" ? result : "ok");
  } catch (error) {
    if (!(error instanceof CoterieError)) throw error;
    console.error(line, error.message);
    console.log(`${error.name} ${error.code}${error.mayHaveApplied ? " unknown" : ""}`);
  }
}
