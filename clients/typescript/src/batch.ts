import { invalid, nonEmpty, requireDefined } from "./arguments.js";
import { type BatchResult, BatchSender, type Item } from "./batch-sender.js";
import { Bucket } from "./buckets.js";
import { withOutcome } from "./errors.js";
import { type Expiry, expiryFields } from "./expiry.js";
import { isVersioned, requireVersioned, type Versioned } from "./keys.js";
import { effectiveChanges, MapBucket, type MapChanges, type MapUpdateOptions, requestId } from "./maps.js";
import type { CallOptions, Scope } from "./scope.js";
import { stringify } from "./values.js";

interface Fields {
  op: "get" | "put" | "update" | "delete";
  context?: string;
  overwrite?: true;
  id?: string;
  base64?: string;
  contentType?: string;
}

const ADDITIVE_FIELDS = ["op", "id", "increment", "add", "enable"];

/** Many requests for ordinary keys and maps. It is not atomic, but requests for the same key run in order. */
export class Batch {
  /** The requests that have not succeeded. A rejected one stays until a flush has returned its result. */
  private items: Item[] = [];
  private sending: Promise<unknown> | undefined;

  constructor(private readonly scope: Scope) {}

  get<T>(bucket: Bucket<T> | MapBucket, key: string): this {
    return this.append(bucket, key, { op: "get" });
  }

  put<T>(bucket: Bucket<T>, seen: Versioned<T>, value: T, expiry: Expiry = {}): this {
    requireVersioned(seen);
    return this.write(bucket, seen, value, expiry);
  }

  add<T>(bucket: Bucket<T>, key: string, value: T, expiry: Expiry = {}): this {
    return this.write(bucket, { key }, value, expiry);
  }

  overwrite<T>(bucket: Bucket<T>, key: string, value: T, expiry: Expiry = {}): this {
    return this.write(bucket, { key }, value, expiry, true);
  }

  delete<T>(bucket: Bucket<T> | MapBucket, key: string | Versioned<T>): this {
    if (!isVersioned(key)) return this.append(bucket, key, { op: "delete", overwrite: true });
    // A delete without a context would also remove values written after the read.
    return this.append(bucket, key.key, key.version ? { op: "delete", context: key.version } : undefined);
  }

  update(
    maps: MapBucket,
    key: string,
    changes: MapChanges,
    options: Omit<MapUpdateOptions, keyof CallOptions> = {},
  ): this {
    if (!(maps instanceof MapBucket)) throw invalid("the bucket", maps, "a result of maps()");
    const { once, seen, ...expiry } = requireDefined(options, "once");
    const effective = effectiveChanges(changes, expiry.ttl !== undefined || !!expiry.expiresAt, seen);
    const id = requestId(once) ?? requestId(maps.resends);
    const fields: Fields = { op: "update", id, context: seen?.version, ...expiryFields(expiry) };
    return this.append(maps, key, effective && { ...fields, ...effective });
  }

  /**
   * Sends each request until it has succeeded or was permanently rejected, and never again. Returns a result for each
   * request that the batch held, in order. One that still fails after this call's retries is `pending`, and the next
   * flush sends it. A write takes effect once. One whose outcome is still unknown after 9 minutes fails with the code
   * `id-expired`. A flush begins once the batch's earlier flushes have ended, and throws only at
   * its `timeoutMs` or `signal`.
   */
  flush(options?: CallOptions): Promise<BatchResult[]> {
    return this.run(false, options);
  }

  /** Another name for `flush`. */
  send(options?: CallOptions): Promise<BatchResult[]> {
    return this.flush(options);
  }

  /**
   * Like `flush`, but throws the first failure, whose `mayHaveApplied` is about all requests of this call. A rejected
   * request is not sent again, but fails every such call until `flush` has returned its result.
   */
  sendOrFail(options?: CallOptions): Promise<BatchResult[]> {
    return this.run(true, options);
  }

  private async run(orFail: boolean, options?: CallOptions): Promise<BatchResult[]> {
    const sender = new BatchSender(this.scope.begin(options));
    while (this.sending) await sender.scope.deadline.bound(this.sending);
    const items = [...this.items];
    // The flush may have headers of its own, and a conflict must not end it halfway.
    for (const view of new Set(items.map(({ bucket }) => bucket.scope))) sender.scope.including(view);
    const flushed = sender
      .flush(items)
      .then((results) => {
        for (const { error } of results) if (orFail && error) throw withOutcome(error, sender.mayHaveApplied);
        const finished = new Set(items.filter((_, index) => !results[index]?.pending));
        this.items = this.items.filter((item) => !finished.has(item));
        return results;
      })
      .finally(() => {
        this.items = this.items.filter((item) => !sender.hasSucceeded(item));
        this.sending = undefined;
      });
    this.sending = Promise.allSettled([flushed]);
    return flushed;
  }

  private write<T>(bucket: Bucket<T>, seen: Versioned<T>, value: T, expiry: Expiry, overwrite?: true): this {
    if (!(bucket instanceof Bucket)) throw invalid("the bucket", bucket, "a result of bucket()");
    const fields = bucket.valueFields(seen, value, expiry);
    return this.append(bucket, seen.key, { op: "put", context: seen.version, overwrite, ...fields });
  }

  private append<T>(bucket: Bucket<T> | MapBucket, key: string, fields: Fields | undefined): this {
    if (!(bucket instanceof Bucket || bucket instanceof MapBucket)) {
      throw invalid("the bucket", bucket, "a result of bucket() or maps()");
    }
    this.scope.including(bucket.scope);
    const id = `${bucket.name}/${nonEmpty("the key", key)}`;
    const isRead = fields?.op === "get";
    const line = fields && Buffer.from(stringify(Object.assign(bucket.keyFields(key), fields)));
    const isAdditive =
      fields?.op === "update" &&
      Object.entries(fields).every(([name, value]) => value === undefined || ADDITIVE_FIELDS.includes(name));
    const { base64, contentType } = fields ?? {};
    this.items.push({ bucket, key, id, isRead, isAdditive, line, base64, contentType });
    return this;
  }
}
