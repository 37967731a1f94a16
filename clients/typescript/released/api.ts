// The public API as of 0.8.0. This file compiles only while the client is compatible with it. After a release, add
// what is new. Methods are written as properties, because TypeScript compares the parameters of methods loosely.
import type * as now from "../src/index.js";

interface Versioned<T> {
  readonly key: string;
  readonly value?: T;
  readonly version?: string;
  readonly expiresAt?: Date;
  readonly partial?: boolean;
}
interface Expiry {
  ttl?: string | undefined;
  expiresAt?: Date | undefined;
}
interface CallOptions {
  signal?: AbortSignal | undefined;
  timeoutMs?: number | undefined;
  headers?: Record<string, string> | undefined;
}
interface WriteOptions extends Expiry, CallOptions {}
interface RangeOptions extends CallOptions {
  from?: string | undefined;
  after?: string | undefined;
  before?: string | undefined;
  reverse?: boolean;
  partition?: number;
  limit?: number;
  pageSize?: number;
}
interface ChangeOptions extends CallOptions {
  prefix?: string;
  part?: `${number}/${number}`;
  pageSize?: number;
}
interface LockOptions extends CallOptions {
  owner?: string;
  ttlMs?: number;
  waitMs?: number;
}
interface SendOptions extends CallOptions {
  body?: string | Uint8Array | undefined;
  resend?: boolean;
  waitMs?: number;
}
interface TlsOptions {
  ca?: string | Uint8Array;
  cert?: string | Uint8Array;
  key?: string | Uint8Array;
}
interface Tracked<R> {
  readonly result: R;
  readonly resent: boolean;
}
interface ChangePage<T> {
  readonly events: Versioned<T>[];
  readonly cursor: string;
  readonly caughtUp: boolean;
}
interface BucketProperties {
  n: number;
  r: Replicas;
  w: Replicas;
  quorum: "sloppy" | "strict" | "local";
  conflict: "siblings" | "last-write-wins";
  ttl?: string;
  changes?: string;
  overwrite?: boolean;
  partial?: boolean;
}
type PropertyChanges = { [P in keyof BucketProperties]?: BucketProperties[P] | null };
interface KeyPage {
  keys: string[];
  next?: string;
  partial?: boolean;
  missingRegions?: string[];
}
interface MapValue {
  counters: Record<string, number>;
  sets: Record<string, string[]>;
  registers: Record<string, unknown>;
  flags: string[];
}
interface MapChanges {
  increment?: Record<string, number>;
  add?: Record<string, string[]>;
  remove?: Record<string, string[]>;
  assign?: Record<string, unknown>;
  enable?: string[];
  disable?: string[];
  clear?: string[];
}
interface MapUpdateOptions extends WriteOptions {
  once?: boolean | string;
  seen?: Versioned<MapValue>;
}
interface ClientOptions {
  token?: string | undefined;
  timeoutMs?: number;
  attempts?: number;
  maxConnections?: number;
  region?: string | undefined;
  failOverToOtherRegions?: boolean;
  headers?: Record<string, string>;
  tls?: TlsOptions;
  fetch?: (url: string, init: RequestInit) => Promise<Response>;
}
type Replicas = number | "one" | "quorum" | "all";
interface Options {
  n?: number;
  r?: Replicas;
  w?: Replicas;
  quorum?: "sloppy" | "strict" | "local";
  session?: boolean;
  resend?: boolean;
  failOnPartial?: boolean;
}
interface Codec<T> {
  contentType: string;
  encode: (value: T) => Uint8Array;
  decode: (body: Uint8Array) => T;
}
interface Keys<T> {
  readonly name: string;
  get: (key: string, options?: CallOptions) => Promise<Versioned<T>>;
  delete: (key: string | Versioned<T>, options?: CallOptions) => Promise<Versioned<T>>;
  deleteByPrefix: (prefix: string, options?: CallOptions) => Promise<number>;
  deleteAll: (options?: CallOptions) => Promise<number>;
  tracked: <R>(writes: (view: this) => Promise<R>) => Promise<Tracked<R>>;
  page: (prefix?: string, options?: CallOptions & { after?: string | undefined; limit?: number }) => Promise<KeyPage>;
  keys: (prefix?: string, options?: CallOptions & { pageSize?: number }) => AsyncGenerator<string>;
  range: (prefix: string, options?: RangeOptions) => AsyncGenerator<Versioned<T>>;
  watch: (key: string | Versioned<T>, options?: CallOptions) => AsyncGenerator<Versioned<T>, never>;
  changes: (since?: string, options?: ChangeOptions) => AsyncGenerator<ChangePage<T>, never>;
}
interface Values<T> extends Keys<T> {
  put: (seen: Versioned<T>, value: T, options?: WriteOptions) => Promise<Versioned<T>>;
  overwrite: (key: string, value: T, options?: WriteOptions) => Promise<Versioned<T>>;
  update: (key: string, change: (value?: T) => T | Promise<T>, options?: WriteOptions) => Promise<Versioned<T>>;
  touch: (key: string, options: WriteOptions) => Promise<boolean>;
}
interface StrongBucket<T> extends Values<T> {
  key: (key: string) => StrongKey<T>;
}
interface Bucket<T> extends Values<T> {
  add: (key: string, value: T, options?: WriteOptions) => Promise<Versioned<T>>;
}
interface MapBucket extends Keys<MapValue> {
  update: (key: string, changes: MapChanges, options?: MapUpdateOptions) => Promise<void>;
}
// Only the client creates buckets, so those that a program passes back have the current types.
interface StrongKey<T> {
  readonly bucket: now.StrongBucket<T>;
  readonly key: string;
}
interface Batch {
  get: <T>(bucket: now.Bucket<T> | now.MapBucket, key: string) => Batch;
  put: <T>(bucket: now.Bucket<T>, seen: Versioned<T>, value: T, expiry?: Expiry) => Batch;
  add: <T>(bucket: now.Bucket<T>, key: string, value: T, expiry?: Expiry) => Batch;
  overwrite: <T>(bucket: now.Bucket<T>, key: string, value: T, expiry?: Expiry) => Batch;
  delete: <T>(bucket: now.Bucket<T> | now.MapBucket, key: string | Versioned<T>) => Batch;
  update: (
    maps: now.MapBucket,
    key: string,
    changes: MapChanges,
    options?: Omit<MapUpdateOptions, keyof CallOptions>,
  ) => Batch;
  send: (options?: CallOptions) => Promise<BatchResult[]>;
  sendOrFail: (options?: CallOptions) => Promise<BatchResult[]>;
}
interface BatchResult {
  readonly key: string;
  readonly error?: CoterieError | undefined;
  readonly resent: boolean;
  get: (<T>(bucket: now.Bucket<T>) => Versioned<T>) & ((maps: now.MapBucket) => Versioned<MapValue>);
}
interface Transaction {
  get: <T>(key: StrongKey<T>) => T | undefined;
  put: <T>(key: StrongKey<T>, value: T, expiry?: Expiry) => void;
  delete: <T>(key: StrongKey<T>) => void;
}
interface Lock extends AsyncDisposable {
  readonly name: string;
  readonly token: number;
  readonly signal: AbortSignal;
  readonly isHeld: boolean;
  fenced: () => Coterie;
  release: (options?: CallOptions) => Promise<void>;
}
type TwoKeys = readonly [StrongKey<Date>, StrongKey<string>];
type TwoEntries = [Versioned<Date>, Versioned<string>];
interface Coterie {
  bucket: <T>(name: string, merge: (first: T, second: T) => T, options?: Options & { codec?: Codec<T> }) => Bucket<T>;
  maps: (name: string, options?: Options) => MapBucket;
  strongBucket: <T>(name: string, options?: { codec?: Codec<T> }) => StrongBucket<T>;
  withHeaders: (headers: Record<string, string>) => Coterie;
  batch: () => Batch;
  snapshot: (keys: TwoKeys, options?: CallOptions) => Promise<TwoEntries>;
  transact: <R>(keys: TwoKeys, body: (tx: Transaction) => R, options?: CallOptions) => Promise<Awaited<R>>;
  lock: (name: string, options?: LockOptions) => Promise<Lock>;
  withLock: <R>(name: string, body: (lock: Lock) => R, options?: LockOptions) => Promise<Awaited<R>>;
  properties: (bucket: string, options?: CallOptions) => Promise<BucketProperties>;
  updateProperties: (bucket: string, changes: PropertyChanges, options?: CallOptions) => Promise<BucketProperties>;
  deleteProperties: (bucket: string, options?: CallOptions) => Promise<void>;
  send: (method: string, target: string, options?: SendOptions) => Promise<Response>;
}
interface CoterieError extends Error {
  readonly code: string;
  readonly detail: string;
  readonly status: number;
  readonly mayHaveApplied: boolean;
  readonly problem: Readonly<Record<string, unknown>>;
}
type NewError = (
  code: string,
  detail: string,
  status?: number,
  mayHaveApplied?: boolean,
  cause?: unknown,
) => CoterieError;
interface Exports {
  Coterie: (urls: string | readonly string[], options?: ClientOptions) => Coterie;
  CoterieError: NewError;
  AccessError: NewError;
  ConflictError: NewError;
  DecodeError: NewError;
  PreconditionFailedError: NewError;
  UnavailableError: NewError;
  bytes: Codec<Uint8Array>;
  text: Codec<string>;
  json: <T>(validate?: (value: unknown) => T) => Codec<T>;
}

/** Constructors are compared as functions, for the same reason as methods. */
type AsFunction<T> = T extends new (...parameters: infer P) => infer R ? (...parameters: P) => R : never;
type Current = { [K in keyof typeof now]: K extends Capitalize<K> ? AsFunction<(typeof now)[K]> : (typeof now)[K] };

/** The paths of all fields and parameters, because a type stays assignable when it loses an optional one. */
type Paths<T, Depth extends 0[] = []> = Depth["length"] extends 8
  ? never
  : T extends Date | Uint8Array | readonly unknown[] | AsyncGenerator | AbortSignal | Response
    ? never
    : T extends Promise<infer R>
      ? Paths<R, Depth>
      : T extends (...parameters: infer P) => infer R
        ? Fields<Omit<P, keyof []> & { result: R }, Depth>
        : T extends object
          ? Fields<T, Depth>
          : never;
type Fields<T, Depth extends 0[], K = keyof T> = K extends keyof T & string
  ? K | (K extends "fetch" ? never : `${K}.${Paths<T[K], [...Depth, 0]>}`)
  : never;
type Assignable<From extends To, To> = From;

export type Checks = [
  Assignable<Current, Exports>,
  Assignable<Exclude<Paths<Exports>, Paths<Current>>, never>,
  Assignable<keyof BatchResult, keyof now.BatchResult>,
  // Types that programs receive
  Assignable<now.Batch, Batch>,
  Assignable<now.BatchResult, BatchResult>,
  Assignable<now.Lock, Lock>,
  Assignable<now.Transaction, Transaction>,
  Assignable<now.Snapshot<TwoKeys>, TwoEntries>,
  Assignable<now.Bucket<Date>, Bucket<Date>>,
  Assignable<now.StrongBucket<Date>, StrongBucket<Date>>,
  Assignable<now.MapBucket, MapBucket>,
  // Types that programs may create
  Assignable<ClientOptions, now.ClientOptions>,
  Assignable<Codec<Date>, now.Codec<Date>>,
  Assignable<Expiry, now.Expiry>,
  Assignable<KeyPage, now.KeyPage>,
  Assignable<MapChanges, now.MapChanges>,
  Assignable<MapUpdateOptions, now.MapUpdateOptions>,
  Assignable<MapValue, now.MapValue>,
  Assignable<Options, now.Options>,
  Assignable<Replicas, now.Replicas>,
  Assignable<Versioned<Date>, now.Versioned<Date>>,
  Assignable<BucketProperties, now.BucketProperties>,
  Assignable<CallOptions, now.CallOptions>,
  Assignable<ChangeOptions, now.ChangeOptions>,
  Assignable<ChangePage<Date>, now.ChangePage<Date>>,
  Assignable<LockOptions, now.LockOptions>,
  Assignable<PropertyChanges, now.PropertyChanges>,
  Assignable<RangeOptions, now.RangeOptions>,
  Assignable<SendOptions, now.SendOptions>,
  Assignable<StrongKey<Date>, now.StrongKey<Date>>,
  Assignable<TlsOptions, now.TlsOptions>,
  Assignable<Tracked<Date>, now.Tracked<Date>>,
  Assignable<WriteOptions, now.WriteOptions>,
];
