import { ConflictError, CoterieError, DecodeError, hasCode, rejectUnknown } from "./errors.js";
import { type Reply, sleep } from "./http.js";
import type { HeaderFields, Request, Transport } from "./transport.js";
import { type Codec, json, type Sibling, siblings } from "./values.js";

/** What a read or write saw. `value` is undefined for a missing key. An ordinary key's `version` is its context. */
export interface Versioned<T> {
  readonly key: string;
  readonly value?: T;
  readonly version?: string;
  readonly expiresAt?: Date;
}

/** If `resent` is true, a write's earlier attempt may take effect too, even after later writes or a delete. */
export interface Tracked<R> {
  readonly result: R;
  readonly resent: boolean;
}

export interface Expiry {
  /** A time to live such as "30m", or "none", which overrides the bucket's `ttl`. */
  ttl?: string;
  expiresAt?: Date;
}

/** Pass `next` as `after` for the following page. With `partial` or `missingRegions`, keys may be missing. */
export interface KeyPage {
  keys: string[];
  next?: string;
  partial?: boolean;
  missingRegions?: string[];
}

export interface MapValue {
  counters: Record<string, number>;
  sets: Record<string, string[]>;
  registers: Record<string, unknown>;
  flags: string[];
}

export interface MapChanges {
  increment?: Record<string, number>;
  add?: Record<string, string[]>;
  remove?: Record<string, string[]>;
  assign?: Record<string, unknown>;
  enable?: string[];
  disable?: string[];
  clear?: string[];
}

export interface MapUpdateOptions extends Expiry {
  /** True or a unique id. It makes increments count once, so the update is resent after an unknown outcome. */
  once?: boolean | string;
  /** Limits the removals to what this read returned. */
  seen?: Versioned<MapValue>;
}

const MAX_CONFLICTS = 64;
const CONTEXT = "Coterie-Context";
const OVERWRITE = "Coterie-Overwrite";
const REQUEST_ID = "Coterie-Request-Id";

function segment(what: string, name: string): string {
  // fetch resolves "." and ".." even if they are escaped, so the request would go to another route.
  if (typeof name !== "string" || /^\.{0,2}$/.test(name)) {
    throw new TypeError(`the ${what} is '${name}', but must be a string other than '', '.' and '..'`);
  }
  return encodeURIComponent(name);
}

function expiryHeaders({ ttl, expiresAt, ...unknown }: Expiry): HeaderFields {
  rejectUnknown(unknown);
  return {
    ...(ttl !== undefined && { "Coterie-TTL": ttl }),
    ...(expiresAt && { "Coterie-Expires": expiresAt.toISOString() }),
  };
}

function latest(times: Sibling["expiresAt"][]): Date | undefined {
  const time = Math.max(...times.map((each) => (each ? Date.parse(each) : Infinity)));
  return Number.isFinite(time) ? new Date(time) : undefined;
}

/** Reads, listings and the writes of ordinary keys, which strong keys override. */
abstract class Keys<T> {
  protected readonly route: string = "/v1/kv/";
  private readonly escapedName: string;
  private onResend = () => {};

  constructor(
    protected readonly transport: Transport,
    readonly name: string,
    private readonly headers: HeaderFields,
    private readonly allowsResends: boolean,
    private readonly merge?: (first: T, second: T) => T,
  ) {
    this.escapedName = segment("bucket name", name);
  }

  /** Reads a key, and merges its siblings. A value wins over a concurrent delete. */
  async get(key: string): Promise<Versioned<T>> {
    const reply = await this.transport.send(this.request("GET", key));
    const what = `a value of '${key}'`;
    const found = this.decoding(what, () => [...siblings(reply)]);
    let [value, ...others] = this.decoding(what, () => found.map((sibling) => this.decode(sibling)));
    for (const other of others) {
      value = this.merge?.(value as T, other);
      if (value === undefined || value === null) throw new TypeError(`merging '${key}' returned ${value}`);
    }
    return { key, value, version: this.version(reply), expiresAt: latest(found.map((sibling) => sibling.expiresAt)) };
  }

  /** Deletes a key, or only what a `Versioned` saw. For a strong key, the latter is a compare-and-set. */
  async delete(key: string | Versioned<T>): Promise<Versioned<T>> {
    return typeof key === "string"
      ? this.written(key, undefined, await this.replaceAll(this.request("DELETE", key)))
      : this.written(key.key, undefined, await this.replace(this.request("DELETE", key.key), key.version));
  }

  /** Calls `writes` with a view of this bucket, and reports whether it resent one after an unknown outcome. */
  async tracked<R>(writes: (view: this) => Promise<R>): Promise<Tracked<R>> {
    let resent = false;
    const view: this = Object.create(this);
    view.onResend = () => {
      this.onResend();
      resent = true;
    };
    const result = await writes(view);
    return { result, resent };
  }

  /** Lists one page of keys. */
  async page(prefix = "", { after, limit = 1000 }: { after?: string; limit?: number } = {}): Promise<KeyPage> {
    const { "Coterie-Consistency": session, ...headers } = this.headers;
    // Listings have no sessions, but a majority has the keys that a session wrote.
    if (session) headers["Coterie-R"] ??= "quorum";
    const query = new URLSearchParams({ prefix: prefix.replaceAll("%", "%25"), limit: `${limit}` });
    if (after) query.set("after", after);
    const reply = await this.transport.send({
      method: "GET",
      target: `${this.route}${this.escapedName}?${query}`,
      headers,
    });
    const page = json<KeyPage>().decode(reply.body);
    return { ...page, keys: page.keys.map((key) => this.decoding(`the key '${key}'`, () => decodeURIComponent(key))) };
  }

  /** Lists all keys, and logs a warning if a page is incomplete. */
  async *keys(prefix = "", { pageSize }: { pageSize?: number } = {}): AsyncGenerator<string> {
    let after: string | undefined;
    let hasWarned = false;
    do {
      const page = await this.page(prefix, { after, limit: pageSize });
      if ((page.partial || page.missingRegions?.length) && !hasWarned) {
        hasWarned = true;
        console.warn(
          `coterie: the listing of '${this.name}' may lack keys or include deleted ones: replicas are unreachable`,
        );
      }
      yield* page.keys;
      after = page.next;
    } while (after);
  }

  protected abstract decode(sibling: Sibling): T;

  private decoding<R>(what: string, decode: () => R): R {
    try {
      return decode();
    } catch (cause) {
      if (cause instanceof ConflictError) throw cause;
      throw new DecodeError("undecodable", `${what} in '${this.name}': ${cause}`, 0, false, cause);
    }
  }

  protected version(reply: Reply): string | undefined {
    return reply.headers.get(CONTEXT) ?? undefined;
  }

  protected request(method: string, key: string, headers: HeaderFields = {}, body?: Uint8Array): Request {
    const target = `${this.route}${this.escapedName}/${segment("key", key)}`;
    return { method, target, headers: { ...this.headers, ...headers }, body };
  }

  protected send(write: Request, headers: HeaderFields, resend: Request["resend"]): Promise<Reply> {
    return this.transport.send({
      ...write,
      headers: { ...write.headers, ...headers },
      resend: this.allowsResends && resend,
      onResend: this.onResend,
    });
  }

  protected written(key: string, value: T | undefined, reply: Reply | undefined): Versioned<T> {
    if (!reply) return { key };
    return { key, value, version: this.version(reply), expiresAt: latest([reply.headers.get("Coterie-Expires")]) };
  }

  protected async replace(write: Request, version?: string): Promise<Reply | undefined> {
    // A delete without a context would also remove values written after the read.
    if (!version && write.method === "DELETE") return undefined;
    return this.send(write, version ? { [CONTEXT]: version } : { [OVERWRITE]: "false" }, () => this.keepsSiblings());
  }

  /** With last-write-wins, a late attempt could replace newer values. */
  private async keepsSiblings(): Promise<boolean> {
    const target = `/v1/buckets/${this.escapedName}`;
    const reply = await this.transport.sendUnqueued({ method: "GET", target, headers: {} });
    return json<{ conflict: string }>().decode(reply.body).conflict === "siblings";
  }

  /** Returns nothing unless R primaries responded. The node then does the read, and the write is not resent. */
  protected async readBeforeWrite(target: string, headers: HeaderFields): Promise<Reply | undefined> {
    try {
      const read = await this.transport.send({ method: "HEAD", target, headers });
      const primaries = (read.headers.get("Coterie-Replicas") ?? "").split(",").filter((node) => !node.includes("("));
      return primaries.length < Number(read.headers.get("Coterie-Quorum-Met")?.split("/")[1]) ? undefined : read;
    } catch (error) {
      if (error instanceof CoterieError && error.status) return undefined;
      throw error;
    }
  }

  /** Reads the context first, because only a write with a context can be resent. */
  protected async replaceAll(write: Request): Promise<Reply | undefined> {
    const read = await this.readBeforeWrite(write.target, this.headers);
    try {
      if (read) return await this.replace(write, this.version(read));
    } catch (error) {
      // Concurrent overwrites can reach the sibling limit, which the node's own overwrite cannot.
      if (!(error instanceof ConflictError) || error.mayHaveApplied) throw error;
    }
    const reply = await this.send(write, { [OVERWRITE]: "true" }, false);
    if (reply.headers.has("Coterie-Ignored") || reply.headers.has("Coterie-Partial")) {
      throw new CoterieError("partial", "the write was stored, but earlier values may remain", 204, true);
    }
    return reply;
  }
}

abstract class Values<T> extends Keys<T> {
  constructor(
    transport: Transport,
    name: string,
    headers: HeaderFields,
    allowsResends: boolean,
    private readonly codec: Codec<T>,
    merge?: (first: T, second: T) => T,
  ) {
    super(transport, name, headers, allowsResends, merge);
  }

  /** Replaces what `seen` saw. For a strong key, this is a compare-and-set. */
  async put(seen: Versioned<T>, value: T, expiry: Expiry = {}): Promise<Versioned<T>> {
    if (typeof seen === "string") throw new TypeError(`put takes the result of get, not '${seen}'; use overwrite`);
    return this.write(seen.key, value, expiry, (write) => this.replace(write, seen.version));
  }

  /** Replaces whatever the key holds. */
  overwrite(key: string, value: T, expiry: Expiry = {}): Promise<Versioned<T>> {
    return this.write(key, value, expiry, (write) => this.replaceAll(write));
  }

  /** Reads, changes and writes a value. For a strong key this is atomic, and `change` may run several times. */
  async update(key: string, change: (value?: T) => T | Promise<T>, expiry: Expiry = {}): Promise<Versioned<T>> {
    for (let conflicts = 0; ; conflicts++) {
      const seen = await this.get(key);
      const value = await change(seen.value);
      try {
        return await this.put(seen, value, expiry);
      } catch (error) {
        if (conflicts === MAX_CONFLICTS || !hasCode(error, "precondition-failed")) throw error;
      }
      await sleep(Math.random() * (8 << Math.min(conflicts, 7)));
    }
  }

  /** Changes a value's expiry. Returns false if the key is missing. */
  async touch(key: string, expiry: Expiry): Promise<boolean> {
    try {
      await this.send(this.request("PATCH", key), expiryHeaders(expiry), true);
      return true;
    } catch (error) {
      if (hasCode(error, "not-found")) return false;
      throw error;
    }
  }

  private async write(key: string, value: T, expiry: Expiry, send: (write: Request) => Promise<Reply | undefined>) {
    if (value === undefined || value === null) {
      throw new TypeError(`the new value of '${key}' is ${value}; use delete to remove a key`);
    }
    const headers = { "Content-Type": this.codec.contentType, ...expiryHeaders(expiry) };
    const written = this.written(key, value, await send(this.request("PUT", key, headers, this.codec.encode(value))));
    if ((expiry.expiresAt || /\d/.test(expiry.ttl ?? "")) && !written.expiresAt) {
      throw new CoterieError("unsupported", "the node is too old, and stored the value without its expiry", 204, true);
    }
    return written;
  }

  protected decode(sibling: Sibling): T {
    const value = this.codec.decode(sibling.body);
    if (value === undefined || value === null) throw new TypeError(`it is ${value}`);
    return value;
  }
}

/** Ordinary keys. Concurrent writes become siblings, which reads merge. */
export class Bucket<T> extends Values<T> {
  /** Writes a sibling without reading. */
  add(key: string, value: T, expiry: Expiry = {}): Promise<Versioned<T>> {
    return this.put({ key }, value, expiry);
  }
}

/** Linearizable keys. Each write has a request id, so it takes effect once, however often it is resent. */
export class StrongBucket<T> extends Values<T> {
  protected override readonly route = "/v1/strong/";

  protected override version(reply: Reply): string | undefined {
    // A proxy may have turned the ETag into a weak one.
    return reply.headers.get("ETag")?.replace(/^W\/|"/g, "");
  }

  protected override replace(write: Request, version?: string): Promise<Reply> {
    const condition: HeaderFields = version ? { "If-Match": `"${version}"` } : { "If-None-Match": "*" };
    return this.send(write, { ...condition, [REQUEST_ID]: crypto.randomUUID() }, true);
  }

  protected override replaceAll(write: Request): Promise<Reply> {
    return this.send(write, { [REQUEST_ID]: crypto.randomUUID() }, true);
  }
}

/** Maps of counters, sets, registers and flags, which merge concurrent updates by themselves. */
export class MapBucket extends Keys<MapValue> {
  /** Applies the changes atomically, removals first. */
  async update(
    key: string,
    changes: MapChanges,
    { once = false, seen, ...expiry }: MapUpdateOptions = {},
  ): Promise<void> {
    const headers: HeaderFields = { "Content-Type": "application/json", ...expiryHeaders(expiry) };
    if (once !== false) headers[REQUEST_ID] = once === true ? crypto.randomUUID() : once;
    if (once !== true && once !== false && (typeof once !== "string" || !/^[\w.-]{1,64}$/.test(once))) {
      throw new TypeError(`once is '${once}', but an id must be 1 to 64 of A-Z a-z 0-9 . _ -`);
    }
    if (seen) {
      if (!seen.version) throw new TypeError(`'${seen.key}' had no value, so there is nothing to remove`);
      headers[CONTEXT] = seen.version;
    }
    let resend = once !== false;
    let body = json().encode(changes);
    const { remove, disable, clear, ...others } = changes;
    if (once && !seen && (remove || disable || clear)) {
      // Without a context, an attempt that a frozen node runs late would remove newer additions.
      const head = this.request("HEAD", key);
      const { "Coterie-R": _, ...atBucketsR } = head.headers;
      const read = await this.readBeforeWrite(head.target, atBucketsR);
      const context = read && this.version(read);
      if (!read) resend = false;
      else if (context) headers[CONTEXT] = context;
      else if (Object.values(others).some(Boolean)) body = json().encode(others);
      else return;
    }
    await this.send(this.request("POST", key, {}, body), headers, resend);
  }

  protected decode(sibling: Sibling): MapValue {
    if (!sibling.isMap) throw new ConflictError("conflict", "the key has a plain value, not a map", 409);
    return { counters: {}, sets: {}, registers: {}, flags: [], ...json<Partial<MapValue>>().decode(sibling.body) };
  }
}
