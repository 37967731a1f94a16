import { isDeepStrictEqual } from "node:util";
import { invalid, requireFunction } from "./arguments.js";
import { StrongBucket, type StrongKey } from "./buckets.js";
import { bytesOf, type Entry, type Sibling, siblingsOf } from "./documents.js";
import { DecodeError } from "./errors.js";
import type { Expiry } from "./expiry.js";
import { FENCE, type Versioned } from "./keys.js";
import type { CallOptions, Scope } from "./scope.js";
import {
  type Attempt,
  type OnceOption,
  readEntries,
  recordName,
  rejectRequestId,
  runAttempts,
} from "./transaction-attempts.js";
import { json } from "./values.js";

// biome-ignore lint/suspicious/noExplicitAny: a bucket both takes and returns its values, so `unknown` matches none.
export type AnyKey = StrongKey<any>;

/** An entry for each key, with the type of its bucket. */
export type Snapshot<K extends readonly AnyKey[]> = {
  -readonly [I in keyof K]: K[I] extends StrongKey<infer T> ? Versioned<T> : never;
};

export interface TransactOptions extends CallOptions, OnceOption {}

/** Reads see earlier writes. Writes take effect together when the function returns, and keep each key's expiry. */
export interface Transaction {
  /** Reads any key. */
  get<T>(bucket: StrongBucket<T>, key: string): Promise<T | undefined>;
  /** Returns the value of a declared key, without a request. */
  get<T>(key: StrongKey<T>): T | undefined;
  put<T>(bucket: StrongBucket<T>, key: string, value: T, expiry?: Expiry): void;
  put<T>(key: StrongKey<T>, value: T, expiry?: Expiry): void;
  delete<T>(bucket: StrongBucket<T>, key: string): void;
  delete<T>(key: StrongKey<T>): void;
}

function nameOf(key: AnyKey) {
  if (!(key?.bucket instanceof StrongBucket)) throw invalid("a key", key, "a result of a strong bucket's key()");
  return key.bucket.keyFields(key.key);
}

/** Adds the headers of the keys' buckets, so that a fenced bucket stays fenced. */
function scopeOf(scope: Scope, keys: readonly AnyKey[]): Scope {
  if (!Array.isArray(keys)) throw invalid("the keys argument", keys, "an array");
  keys.forEach(nameOf);
  const all = [...keys.map((key) => key.bucket.scope.headers), scope.headers];
  const fences = new Set(all.flatMap((headers) => headers[FENCE] ?? []));
  if (fences.size > 1) throw new TypeError(`the keys have the fences ${[...fences].join(" and ")}, but may have one`);
  return scope.with(Object.assign({}, ...all));
}

export async function snapshot<K extends readonly AnyKey[]>(scope: Scope, keys: K): Promise<Snapshot<K>> {
  const entries = await readEntries(scopeOf(scope, keys), keys.map(nameOf));
  return keys.map((key, index) => key.bucket.fromEntry(entries[index] as Entry)) as Snapshot<K>;
}

function transactionOf(attempt: Attempt): Transaction {
  /** Returns the key that the arguments begin with, and the remaining arguments. */
  const use = ([first, ...rest]: unknown[]): [AnyKey, ...unknown[]] => {
    const key = first instanceof StrongBucket ? first.key(rest.shift() as string) : (first as AnyKey);
    const scope = scopeOf(attempt.scope, [key]);
    rejectRequestId(scope);
    attempt.scope = scope;
    return [key, ...rest];
  };
  const decode = (key: AnyKey, siblings: Sibling[]) => key.bucket.merged(key.key, siblings).value;
  return {
    get(...given: unknown[]) {
      const [key] = use(given);
      const name = nameOf(key);
      const { read, write } = attempt.slot(name);
      const known = write ? (write.delete ? [] : [write]) : read && siblingsOf(read);
      if (given[0] === key) {
        if (known) return decode(key, known);
        throw invalid("the key", `${name.bucket}/${key.key}`, "among the transaction's keys; await get(bucket, key)");
      }
      const value = attempt.read(known ? [] : [name]).then(() => decode(key, known ?? siblingsOf(attempt.entry(name))));
      // A function that throws may leave reads behind, whose failure must not end the process.
      value.catch(() => {});
      return value;
    },
    put(...given: unknown[]) {
      const [key, value, expiry = {}] = use(given);
      const { name, read } = attempt.slot(nameOf(key));
      attempt.put(name, key.bucket.valueFields(key.bucket.fromEntry({ ...read, ...name }), value, expiry as Expiry));
    },
    delete(...given: unknown[]) {
      attempt.delete(nameOf(use(given)[0]));
    },
  };
}

export async function transact<R>(
  base: Scope,
  keys: readonly AnyKey[],
  body: (tx: Transaction) => R,
  once: string | undefined,
): Promise<Awaited<R>> {
  const scope = scopeOf(base, keys);
  requireFunction("the transaction's body", body);
  const record = once === undefined ? undefined : recordName(scope, "transact\n", once);
  const run = async (attempt: Attempt) => {
    if (record && attempt.entry(record).version) return recordedResult(attempt.entry(record)) as Awaited<R>;
    const result = await body(transactionOf(attempt));
    if (record) attempt.record(record, resultFields(result));
    return result;
  };
  return (await runAttempts(scope, [...(record ? [record] : []), ...keys.map(nameOf)], run, !!record))[0];
}

/** JSON has no `undefined`, so that result is an empty value. */
function resultFields(result: unknown): Sibling {
  const body = Buffer.from(result === undefined ? [] : json().encode(result));
  if (!isDeepStrictEqual(recordedResult({ body }), result)) {
    throw invalid("with once, the result", result, "plain JSON, which a repeated call can return unchanged");
  }
  return { contentType: "application/json", base64: body.toString("base64") };
}

function recordedResult(record: Sibling): unknown {
  try {
    const body = bytesOf(record);
    return body.length > 0 ? json().decode(body) : undefined;
  } catch (cause) {
    throw new DecodeError("undecodable", `the result that once has recorded: ${cause}`, 0, false, cause);
  }
}
