// The public API as of 0.5.0. This file compiles only while the client is compatible with it. After a release, add
// what is new. Methods are written as properties, because TypeScript compares the parameters of methods loosely.
import type * as now from "../src/index.js";

interface Versioned<T> {
  readonly key: string;
  readonly value?: T;
  readonly version?: string;
  readonly expiresAt?: Date;
}
interface Expiry {
  ttl?: string;
  expiresAt?: Date;
}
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
interface MapUpdateOptions extends Expiry {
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
  fetch?: (url: string, init: RequestInit) => Promise<Response>;
}
type Replicas = number | "one" | "quorum" | "all";
interface Options {
  n?: number;
  r?: Replicas;
  w?: Replicas;
  quorum?: "sloppy" | "strict" | "local";
  session?: boolean;
}
interface Codec<T> {
  contentType: string;
  encode: (value: T) => Uint8Array;
  decode: (body: Uint8Array) => T;
}
interface Keys<T> {
  readonly name: string;
  get: (key: string) => Promise<Versioned<T>>;
  delete: (key: string | Versioned<T>) => Promise<Versioned<T>>;
  page: (prefix?: string, options?: { after?: string; limit?: number }) => Promise<KeyPage>;
  keys: (prefix?: string, options?: { pageSize?: number }) => AsyncGenerator<string>;
}
interface StrongBucket<T> extends Keys<T> {
  put: (seen: Versioned<T>, value: T, expiry?: Expiry) => Promise<Versioned<T>>;
  overwrite: (key: string, value: T, expiry?: Expiry) => Promise<Versioned<T>>;
  update: (key: string, change: (value?: T) => T | Promise<T>, expiry?: Expiry) => Promise<Versioned<T>>;
  touch: (key: string, expiry: Expiry) => Promise<boolean>;
}
interface Bucket<T> extends StrongBucket<T> {
  add: (key: string, value: T, expiry?: Expiry) => Promise<Versioned<T>>;
}
interface MapBucket extends Keys<MapValue> {
  update: (key: string, changes: MapChanges, options?: MapUpdateOptions) => Promise<void>;
}
interface Coterie {
  bucket: <T>(name: string, merge: (first: T, second: T) => T, options?: Options & { codec?: Codec<T> }) => Bucket<T>;
  maps: (name: string, options?: Options) => MapBucket;
  strongBucket: <T>(name: string, options?: { codec?: Codec<T> }) => StrongBucket<T>;
}
interface CoterieError extends Error {
  readonly code: string;
  readonly detail: string;
  readonly status: number;
  readonly mayHaveApplied: boolean;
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
  : T extends Date | Uint8Array | readonly unknown[] | AsyncGenerator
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
  // Types that programs receive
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
];
