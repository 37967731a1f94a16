import { randomUUID } from "node:crypto";
import { invalid, requireFunction } from "./arguments.js";
import { StrongBucket, type StrongKey } from "./buckets.js";
import { type Entry, type Sibling, siblingsOf } from "./documents.js";
import type { Expiry } from "./expiry.js";
import { FENCE, type Versioned } from "./keys.js";
import { jsonRequest, type Scope } from "./scope.js";

// biome-ignore lint/suspicious/noExplicitAny: a bucket both takes and returns its values, so `unknown` matches none.
export type AnyKey = StrongKey<any>;

/** An entry for each key, with the type of its bucket. */
export type Snapshot<K extends readonly AnyKey[]> = {
  -readonly [I in keyof K]: K[I] extends StrongKey<infer T> ? Versioned<T> : never;
};

/** Reads come from one snapshot, and see earlier writes. Writes take effect together when the function returns. */
export interface Transaction {
  get<T>(key: StrongKey<T>): T | undefined;
  put<T>(key: StrongKey<T>, value: T, expiry?: Expiry): void;
  delete<T>(key: StrongKey<T>): void;
}

interface Slot {
  read: Entry;
  write?: Sibling & { delete?: true };
}

function idOf(key: AnyKey): string {
  if (!(key?.bucket instanceof StrongBucket)) throw invalid("a key", key, "a result of a strong bucket's key()");
  return `${key.bucket.name}/${key.key}`;
}

/** Adds the headers of the keys' buckets, so that a fenced bucket stays fenced. */
function scopeOf(scope: Scope, keys: readonly AnyKey[]): Scope {
  if (!Array.isArray(keys)) throw invalid("the keys argument", keys, "an array");
  keys.forEach(idOf);
  const all = [...keys.map((key) => key.bucket.scope.headers), scope.headers];
  const fences = new Set(all.flatMap((headers) => headers[FENCE] ?? []));
  if (fences.size > 1) throw new TypeError(`the keys have the fences ${[...fences].join(" and ")}, but may have one`);
  return scope.with(Object.assign({}, ...all));
}

async function read(scope: Scope, keys: readonly AnyKey[]): Promise<Map<string, Slot>> {
  const distinct = new Map(keys.map((key) => [idOf(key), key.bucket.keyFields(key.key)]));
  if (distinct.size === 0) return new Map();
  const request = jsonRequest("POST", "/v1/snapshot", { keys: [...distinct.values()] });
  const entries = (await scope.json<{ keys: Entry[] }>({ ...request, isRead: true }, "keys")).keys;
  return new Map([...distinct.keys()].map((id, index) => [id, { read: entries[index] as Entry }]));
}

function slotOf(slots: Map<string, Slot>, key: AnyKey): Slot {
  const slot = slots.get(idOf(key));
  if (!slot) throw invalid("the key", idOf(key), `among the transaction's keys: ${[...slots.keys()].join(", ")}`);
  return slot;
}

export async function snapshot<K extends readonly AnyKey[]>(scope: Scope, keys: K): Promise<Snapshot<K>> {
  const slots = await read(scopeOf(scope, keys), keys);
  return keys.map((key) => key.bucket.fromEntry(slotOf(slots, key).read)) as Snapshot<K>;
}

export function transact<R>(base: Scope, keys: readonly AnyKey[], body: (tx: Transaction) => R): Promise<Awaited<R>> {
  const scope = scopeOf(base, keys);
  requireFunction("the transaction's body", body);
  return scope.retryConflicts(async () => {
    // A snapshot takes no fencing token. The commit carries it, and fails if a key has changed.
    const slots = await read(scope.without(FENCE), keys);
    const used = new Set<AnyKey>();
    let isOpen = true;
    const open = (key: AnyKey) => {
      if (!isOpen) throw new TypeError("the transaction's function has already returned");
      used.add(key);
      return slotOf(slots, key);
    };
    const pending = body({
      get(key) {
        const { read, write } = open(key);
        return write?.delete ? undefined : key.bucket.merged(key.key, write ? [write] : siblingsOf(read)).value;
      },
      put(key, value, expiry = {}) {
        const slot = open(key);
        slot.write = key.bucket.valueFields(key.bucket.fromEntry(slot.read), value, expiry);
      },
      delete(key) {
        open(key).write = { delete: true };
      },
    });
    const result = await scope.deadline.bound(pending);
    isOpen = false;
    return () => commit(scopeOf(scope, [...used]), [...slots.values()]).then(() => result);
  });
}

async function commit(scope: Scope, slots: Slot[]): Promise<void> {
  if (!slots.some((slot) => slot.write)) return;
  const keys = slots.map(({ read: { bucket, key, version }, write }) => ({
    bucket,
    key,
    ...(version ? { ifVersion: version } : { ifAbsent: true }),
    ...write,
  }));
  const request = jsonRequest("PUT", `/v1/transactions/${randomUUID()}`, { keys });
  await scope.json<{ version: string }>({ ...request, resend: true }, "version");
}
