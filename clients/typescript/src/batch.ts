import { invalid, nonEmpty, record } from "./arguments.js";
import { type BatchResult, BatchSender, type Item } from "./batch-sender.js";
import { Bucket } from "./buckets.js";
import { withOutcome } from "./errors.js";
import { type Expiry, expiryFields } from "./expiry.js";
import { isVersioned, requireVersioned, type Versioned } from "./keys.js";
import { effectiveChanges, MapBucket, type MapChanges, type MapUpdateOptions, requestId } from "./maps.js";
import type { CallOptions, Scope } from "./scope.js";
import { json } from "./values.js";

interface Fields {
  op: "get" | "put" | "update" | "delete";
  context?: string;
  overwrite?: true;
  id?: string;
  base64?: string;
}

/**
 * Many requests for ordinary keys and maps. It is not atomic, but requests for the same key run in order.
 * Sending it again sends the requests that have not succeeded, and any new ones. If there are none, it sends the whole
 * batch again. Adding a request after a send begins a new batch, without the requests that succeed.
 */
export class Batch {
  /** The requests that have not succeeded. */
  private items: Item[] = [];
  /** The requests of the first send after the last addition. */
  private sent: Item[] = [];
  private hasAdditions = false;
  /** A later write of these keys is not resent, because the repeated read would see it. */
  private readKeys = new Set<string>();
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
    // `overwrite` makes a node before 0.5.0 reject what it would do only in part.
    if (!isVersioned(key)) return this.append(bucket, key, { op: "delete", overwrite: true });
    // A delete without a context would also remove values written after the read.
    return this.append(bucket, key.key, key.version ? { op: "delete", context: key.version } : undefined);
  }

  /** It is not resent after an unknown outcome, but with `once` it counts once if you send the batch again. */
  update(
    maps: MapBucket,
    key: string,
    changes: MapChanges,
    options: Omit<MapUpdateOptions, keyof CallOptions> = {},
  ): this {
    if (!(maps instanceof MapBucket)) throw invalid("the bucket", maps, "a result of maps()");
    const { once, seen, ...expiry } = record(options);
    const fields: Fields = { op: "update", id: requestId(once), context: seen?.version, ...expiryFields(expiry) };
    const effective = effectiveChanges(changes, seen);
    return this.append(maps, key, effective && { ...fields, ...effective });
  }

  /** Returns a result for each request that the batch held, in order, whether it failed or not. */
  async send(options?: CallOptions): Promise<BatchResult[]> {
    return this.sendWith(new BatchSender(this.scope.begin(options)));
  }

  /** Like `send`, but throws the first failure. Its `mayHaveApplied` is about all requests of this call. */
  async sendOrFail(options?: CallOptions): Promise<BatchResult[]> {
    const sender = new BatchSender(this.scope.begin(options));
    const results = await this.sendWith(sender);
    for (const { error } of results) if (error) throw withOutcome(error, sender.mayHaveApplied);
    return results;
  }

  private async sendWith(sender: BatchSender): Promise<BatchResult[]> {
    const isRepetition = !this.hasAdditions;
    this.hasAdditions = false;
    // Until an earlier call has ended, it is unknown which requests are left.
    while (this.sending) await sender.scope.deadline.bound(this.sending);
    if (!isRepetition) this.sent = [...this.items];
    else if (this.items.length === 0) this.items = [...this.sent];
    const results = sender.send([...this.items]).finally(() => {
      this.items = this.items.filter((item) => !sender.hasSucceeded(item));
      this.readKeys = new Set(this.items.filter((item) => item.isRead).map((item) => item.id));
      this.sending = undefined;
    });
    this.sending = Promise.allSettled([results]);
    return results;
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
    const id = `${bucket.name}/${nonEmpty("the key", key)}`;
    const isRead = fields?.op === "get";
    if (isRead) this.readKeys.add(id);
    const isRepeatable = bucket.resends && !(fields?.overwrite || fields?.op === "update" || this.readKeys.has(id));
    const line = fields && json().encode({ ...bucket.keyFields(key), ...fields });
    this.hasAdditions = true;
    this.items.push({ bucket, key, id, isRead, isRepeatable, line, base64: fields?.base64 });
    return this;
  }
}
