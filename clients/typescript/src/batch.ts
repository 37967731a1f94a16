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
  increment?: unknown;
}

const ADDITIVE_FIELDS = ["op", "id", "increment", "add", "enable"];

/** Many requests for ordinary keys and maps. It is not atomic, but requests for the same key run in order. */
export class Batch {
  /** The requests that have not succeeded. A rejected one stays until a flush has returned its result. */
  private items: Item[] = [];
  /** The requests of the first send after the last addition or flush. */
  private sent: Item[] = [];
  private hasAdditions = false;
  /** A later write of these keys is not resent, because the repeated read would see it. */
  private readKeys = new Set<string>();
  private sending: Promise<unknown> | undefined;
  private hasWarned = false;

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

  /** After an unknown outcome, only another call repeats it. With `send`, its increments then need `once`. */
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

  /**
   * Sends each request until it has succeeded or was permanently rejected, and never again. Returns a result for each
   * request that the batch held, in order. One that still fails after this call's retries is `pending`, and the next
   * flush sends it. Increments get a request id, so a resend within 10 minutes counts once. A flush begins once the
   * batch's earlier calls have ended, and throws only at its `timeoutMs` or `signal`.
   */
  async flush(options?: CallOptions): Promise<BatchResult[]> {
    const sender = new BatchSender(this.scope.begin(options));
    while (this.sending) await sender.scope.deadline.bound(this.sending);
    // A later send begins a new batch.
    [this.sent, this.hasAdditions] = [[], true];
    const items = [...this.items];
    const flushed = sender.flush(items).then((results) => {
      const finished = new Set(items.filter((_, index) => !results[index]?.pending));
      this.items = this.items.filter((item) => !finished.has(item));
      return results;
    });
    return this.track(sender, flushed);
  }

  /**
   * Returns a result for each request that the batch held, in order, whether it failed or not. Another call sends the
   * requests that have not succeeded, and any new ones. If there are none, it sends the whole batch again, and logs a
   * warning the first time that this repeats an increment. Adding a request begins a new batch, without the requests
   * that succeed.
   */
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
    else if (this.items.length === 0) this.repeatAll();
    return this.track(sender, sender.send([...this.items]));
  }

  private repeatAll(): void {
    this.items = [...this.sent];
    const increment = this.items.find((item) => item.increments);
    if (!increment || this.hasWarned) return;
    this.hasWarned = true;
    console.warn(
      `coterie: send repeats an increment in the bucket '${increment.bucket.name}' that has succeeded, ` +
        "so it can count again; use flush to send only what is pending",
    );
  }

  private track(sender: BatchSender, call: Promise<BatchResult[]>): Promise<BatchResult[]> {
    const results = call.finally(() => {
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
    const isAdditive =
      fields?.op === "update" &&
      Object.entries(fields).every(([name, value]) => value === undefined || ADDITIVE_FIELDS.includes(name));
    const counting = { increments: !!fields?.increment, hasRequestId: fields?.id !== undefined };
    this.hasAdditions = true;
    this.items.push({ bucket, key, id, isRead, isRepeatable, isAdditive, ...counting, line, base64: fields?.base64 });
    return this;
  }
}
