import { randomUUID } from "node:crypto";
import { invalid, nonEmpty, requireFunction } from "./arguments.js";
import { CoterieError } from "./errors.js";
import { type Expiry, expiryFields, splitExpiry, type WriteOptions } from "./expiry.js";
import type { HeaderFields, Reply } from "./http.js";
import { Keys, OVERLAP, PARTIAL, REQUEST_ID, requireVersioned, type Versioned, type WritePolicy } from "./keys.js";
import { inexactIn } from "./numbers.js";
import type { Scope } from "./scope.js";
import type { Request } from "./transport.js";
import { type Codec, rejectRounded } from "./values.js";

abstract class Values<T> extends Keys<T> {
  constructor(
    scope: Scope,
    name: string,
    policy: WritePolicy,
    private readonly codec: Codec<T>,
    merge?: (first: T, second: T) => T,
  ) {
    super(scope, name, policy, merge);
    if (!codec?.decode && !codec?.encode) throw invalid("codec", codec, "json(), text, bytes or a Codec");
  }

  /** Replaces what `seen` saw. For a strong key, this is a compare-and-set. */
  async put(seen: Versioned<T>, value: T, options: WriteOptions = {}): Promise<Versioned<T>> {
    requireVersioned(seen);
    const [expiry, call] = splitExpiry(options);
    return this.write(this.scope.begin(call), seen.key, value, expiry, seen);
  }

  /** Replaces whatever the key holds. */
  async overwrite(key: string, value: T, options: WriteOptions = {}): Promise<Versioned<T>> {
    const [expiry, call] = splitExpiry(options);
    return this.write(this.scope.begin(call), key, value, expiry);
  }

  /**
   * Reads, changes and writes a value. For a strong key this is atomic, and `change` may run several times.
   * The old value's expiry is not kept, unless you pass it as `expiresAt`.
   */
  async update(key: string, change: (value?: T) => T | Promise<T>, options: WriteOptions = {}): Promise<Versioned<T>> {
    requireFunction("change", change);
    const [expiry, call] = splitExpiry(options);
    const scope = this.scope.begin(call);
    return scope.retryConflicts(async () => {
      const seen = this.fromReply(key, await this.read(this.isStrong ? scope : scope.with(OVERLAP), key));
      const value = await scope.deadline.bound(change(seen.value));
      return async () => {
        const written = await this.write(scope, key, value, expiry, seen);
        return this.reportPartial(seen.partial) ? { ...written, partial: true } : written;
      };
    });
  }

  /** Changes the expiry of a value, or of all its live siblings. Returns false if the key is missing. */
  async touch(key: string, options: WriteOptions): Promise<boolean> {
    const [expiry, call] = splitExpiry(options);
    const write = { method: "PATCH", target: this.target(key), mayBeMissing: true };
    const reply = await this.send(this.scope.begin(call), write, expiry, true);
    this.reportPartial(PARTIAL in reply.headers);
    return reply.status !== 404;
  }

  /** @internal A new value in a batch or transaction. */
  valueFields(seen: Versioned<T>, value: T, expiry: Expiry) {
    const base64 = Buffer.from(this.encode(seen.key, value, seen)).toString("base64");
    return { contentType: this.codec.contentType, base64, ...expiryFields(expiry) };
  }

  private encode(key: string, value: T, seen?: Versioned<T>): Uint8Array {
    if (value === undefined || value === null) {
      throw new TypeError(`the new value of '${key}' is ${value}; use delete to remove a key`);
    }
    const body = this.codec.encode(value);
    return rejectRounded(typeof body === "string" ? Buffer.from(body) : body, inexactIn(seen));
  }

  private async write(scope: Scope, key: string, value: T, expiry: HeaderFields, seen?: Versioned<T>) {
    const headers = { "content-type": this.codec.contentType, ...expiry };
    const write = { method: "PUT", target: this.target(key), headers, body: this.encode(key, value, seen) };
    const reply = await (seen ? this.replace(scope, write, seen.version) : this.replaceAll(scope, write));
    const written = this.written(key, value, reply);
    if (/\d/.test(Object.values(expiry).join()) && !written.expiresAt) {
      throw new CoterieError("unsupported", "the node is too old, and stored the value without its expiry", 204, true);
    }
    return written;
  }

  protected decode(body: Uint8Array): T {
    const value = this.codec.decode(body);
    if (value === undefined || value === null) throw new TypeError(`it is ${value}`);
    return value;
  }
}

/** Ordinary keys. Concurrent writes become siblings, which reads merge. */
export class Bucket<T> extends Values<T> {
  /** Writes a sibling without reading. */
  async add(key: string, value: T, options: WriteOptions = {}): Promise<Versioned<T>> {
    return this.put({ key: nonEmpty("the key", key) }, value, options);
  }
}

export interface StrongKey<T> {
  readonly bucket: StrongBucket<T>;
  readonly key: string;
}

/** Linearizable keys. Each write has a request id, so it takes effect once, however often it is resent. */
export class StrongBucket<T> extends Values<T> {
  protected override readonly isStrong = true;

  /** Names a key for `transact` and `snapshot`. */
  key(key: string): StrongKey<T> {
    return { bucket: this, key: nonEmpty("the key", key) };
  }

  protected override version(reply: Reply): string | undefined {
    // A proxy may have turned the ETag into a weak one.
    return reply.headers["coterie-version"] ?? reply.headers.etag?.replace(/^W\/|"/g, "");
  }

  protected override replace(scope: Scope, write: Request, version?: string): Promise<Reply> {
    const condition: HeaderFields = version ? { "if-match": `"${version}"` } : { "if-none-match": "*" };
    return this.replaceAll(scope.with(condition), write);
  }

  protected override replaceAll(scope: Scope, write: Request): Promise<Reply> {
    return this.send(scope, write, { [REQUEST_ID]: scope.header(REQUEST_ID) ?? randomUUID() }, true);
  }
}
