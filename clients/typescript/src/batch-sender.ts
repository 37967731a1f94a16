import { isDeepStrictEqual } from "node:util";
import { invalid } from "./arguments.js";
import { AttemptTag } from "./attempts.js";
import { type Entry, parseDocument, siblingsOf } from "./documents.js";
import {
  asUnknown,
  CoterieError,
  isRejection,
  isRetriable,
  partialWrite,
  problem,
  resentAfter,
  UnavailableError,
  withOutcome,
} from "./errors.js";
import { type Keys, OVERWRITE, type Versioned } from "./keys.js";
import type { Scope } from "./scope.js";
import { backoffMs, RETRY_PAUSE_MS } from "./transport.js";

export interface BatchResult {
  readonly key: string;
  /** Why the request failed. A read of a missing key succeeds. */
  readonly error?: CoterieError | undefined;
  /** Whether this write was sent again after an unknown outcome. */
  readonly resent: boolean;
  /** True if the request has failed for now, so that the next flush sends it again. */
  readonly pending?: boolean;
  /** Returns or throws what the same method of the bucket would have. */
  get<T>(bucket: Keys<T>): Versioned<T>;
}

/** @internal */
export interface Item {
  bucket: Pick<Keys<unknown>, "name" | "scope" | "resends" | "onResend" | "acceptsPartial" | "failsOnPartial">;
  key: string;
  /** The bucket and the key. */
  id: string;
  isRead: boolean;
  /** Whether it is a map update that only adds, so that its order among such updates is free. */
  isAdditive: boolean;
  /** Of the earliest part that may have applied it. */
  tag?: AttemptTag;
  /** Undefined if there is nothing to send. */
  line?: Uint8Array;
  base64?: string;
  contentType?: string;
  /** Why it has last failed, with an unknown outcome if any call has left one. */
  failure?: CoterieError;
}

interface Success extends Entry {
  partialRead?: string;
}

interface Line extends Success {
  status: number;
  /** Only on an overwrite or a delete. */
  partial?: boolean;
  problem?: Record<string, unknown>;
}

const MAX_PART_REQUESTS = 1000;
/** Below the default body limit of common proxies. A larger request is sent alone. */
const MAX_PART_BYTES = 1_000_000;
/** A part's timeout grows by the client's timeout for this many requests. */
const REQUESTS_PER_TIMEOUT = 256;
/** A node remembers a write for 10 minutes. The last of them is left for the resend itself. */
const MAX_ID_AGE_MS = 9 * 60_000;
const NEWLINE = Uint8Array.of(10);

/** @internal Sends a batch in parts that fit a node's limits, and retries the requests for which that is safe. */
export class BatchSender {
  private readonly results = new Map<Item, BatchResult>();

  constructor(readonly scope: Scope) {}

  /** The order of these requests is free. */
  private async send(items: Item[]): Promise<void> {
    for (let part of split(items)) {
      for (let attempt = 1; ; attempt++) {
        const tag = part.some((item) => !item.isRead && item.bucket.resends) ? new AttemptTag() : undefined;
        part = part.filter((item) => this.beginAttempt(item, tag));
        if (part.length === 0 || !(await this.sendPart(part, tag)) || attempt === this.scope.transport.attempts) break;
        part = part.filter((item) => item.failure && isRetriable(item.failure.status) && !isFinal(item, item.failure));
        if (part.length === 0) break;
        await this.scope.deadline.sleep(RETRY_PAUSE_MS + backoffMs(attempt));
      }
    }
    for (const item of items) if (!item.line) this.store(item, { key: item.key }, false);
  }

  /** Fails a write that the nodes may no longer remember, and then returns false. */
  private beginAttempt(item: Item, tag?: AttemptTag): boolean {
    if (!item.failure?.mayHaveApplied) item.tag = tag;
    if ((item.tag?.ageMs ?? 0) <= MAX_ID_AGE_MS) return true;
    const detail = "the write's outcome is unknown, and it is too old for a resend";
    item.failure = new CoterieError("id-expired", detail, 0, true);
    this.results.set(item, resultOf(item, item.failure, false));
    return false;
  }

  /** Omits what was permanently rejected. No request overtakes a pending one for its key. */
  async flush(items: Item[]): Promise<BatchResult[]> {
    for (const item of items) if (item.failure) this.results.set(item, resultOf(item, item.failure, false));
    const held = new Map<string, CoterieError>();
    for (const round of rounds(items.filter((item) => !item.failure || !isFinal(item, item.failure)))) {
      for (const item of round) {
        const cause = held.get(item.id);
        if (cause) this.results.set(item, resultOf(item, withOutcome(cause, this.isUnknown(item)), false));
      }
      const ready = round.filter(({ id }) => !held.has(id));
      await this.send(ready);
      for (const item of ready) if (item.failure && !isFinal(item, item.failure)) held.set(item.id, item.failure);
    }
    if (held.size > 0) this.scope.deadline.check(this.mayHaveApplied);
    return items.flatMap((item) => this.results.get(item) ?? []);
  }

  hasSucceeded(item: Item): boolean {
    return this.results.has(item) && !this.results.get(item)?.error;
  }

  /** Whether any write has taken effect, or may do so. */
  get mayHaveApplied(): boolean {
    return [...this.results].some(([item, { error }]) => error?.mayHaveApplied ?? !item.isRead);
  }

  /** Returns false if the whole part failed, which has then already been retried. */
  private async sendPart(part: Item[], tag?: AttemptTag): Promise<boolean> {
    let earlierFailures: string | undefined;
    const nextBody = () => Buffer.concat(part.flatMap(nextLine));
    try {
      const headers = { ...part[0]?.bucket.scope.headers, ...this.scope.headers };
      const { body } = await this.scope.send({
        method: "POST",
        target: "/v1/batch",
        headers: { ...headers, "content-type": "application/x-ndjson", [OVERWRITE]: "false" },
        body: nextBody(),
        nextBody,
        timeoutMs: this.scope.transport.timeoutMs * (1 + Math.floor(part.length / REQUESTS_PER_TIMEOUT)),
        isRead: part.every((item) => item.isRead),
        resend: part.every((item) => item.isRead || item.bucket.resends),
        tag,
        onResend: (failures) => {
          earlierFailures = failures;
        },
      });
      const lines = splitLines(body);
      for (const [index, item] of part.entries()) {
        const outcome = parseLine(item, lines[index]);
        const explained = outcome instanceof CoterieError ? resentAfter(outcome, earlierFailures) : outcome;
        this.store(item, explained, earlierFailures !== undefined);
      }
      return true;
    } catch (error) {
      if (!(error instanceof CoterieError)) throw error;
      const wasResent = earlierFailures !== undefined;
      if (error.status === 413 && part.length > 1 && !wasResent) {
        // A proxy or a node may have a lower limit, which must fail only a request that exceeds it.
        await this.send(part.slice(0, part.length >> 1));
        await this.send(part.slice(part.length >> 1));
        return false;
      }
      for (const item of part) this.store(item, item.isRead ? withOutcome(error, false) : error, wasResent);
      return false;
    }
  }

  /** A failure does not undo an earlier attempt whose outcome is unknown. */
  private store(item: Item, outcome: Success | CoterieError, wasPartResent: boolean): void {
    const resent = !item.isRead && (wasPartResent || this.isUnknown(item));
    if (resent) item.bucket.onResend();
    const earlier = item.failure?.mayHaveApplied ? item.failure.message : undefined;
    const overall = resent && outcome instanceof CoterieError ? asUnknown(resentAfter(outcome, earlier)) : outcome;
    const result = resultOf(item, overall, resent);
    this.results.set(item, result);
    item.failure = result.error;
  }

  private isUnknown(item: Item): boolean {
    return this.results.get(item)?.error?.mayHaveApplied ?? false;
  }
}

const isFinal = ({ bucket }: Item, error: CoterieError) =>
  isRejection(error) || (error.mayHaveApplied && !bucket.resends);

/**
 * A node continues with a key's next request after a failure, and the resend would then reorder them. So they share a
 * round only if their order does not matter.
 */
function rounds(items: Item[]): Item[][] {
  const all: Item[][] = [];
  const latest = new Map<string, [Item, number]>();
  for (const item of items) {
    const [last, lastIndex = 0] = latest.get(item.id) ?? [];
    const commutes = !last || (item.isRead && last.isRead) || (item.isAdditive && last.isAdditive);
    const index = commutes ? lastIndex : lastIndex + 1;
    latest.set(item.id, [item, index]);
    all[index] ??= [];
    all[index].push(item);
  }
  return all;
}

function nextLine({ line, tag, failure, isAdditive }: Item): Uint8Array[] {
  if (!line || !tag || !failure?.mayHaveApplied) return line ? [line, NEWLINE] : [];
  // Additive updates of one key can share a part, and must not share an attempt id. They have request ids.
  return [Buffer.from(`{"attempt":"${tag.resend(!isAdditive)}",`), line.subarray(1), NEWLINE];
}

/** Headers apply to a whole part, so a bucket with other options starts a new one. */
function* split(items: Item[]): Generator<Item[]> {
  let part: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    if (!item.line) continue;
    const isFull = part.length === MAX_PART_REQUESTS || bytes + item.line.length >= MAX_PART_BYTES;
    if (part[0] && (isFull || !isDeepStrictEqual(part[0].bucket.scope.headers, item.bucket.scope.headers))) {
      yield part;
      [part, bytes] = [[], 0];
    }
    part.push(item);
    bytes += item.line.length + 1;
  }
  if (part.length > 0) yield part;
}

function splitLines(body: Uint8Array): Uint8Array[] {
  // A buffer searches much faster than a plain array.
  const buffer = Buffer.from(body.buffer, body.byteOffset, body.length);
  const lines = [];
  for (let start = 0; start < body.length;) {
    const found = buffer.indexOf(NEWLINE, start);
    const end = found < 0 ? body.length : found;
    lines.push(body.subarray(start, end));
    start = end + 1;
  }
  return lines;
}

function parseLine({ bucket, isRead, base64 }: Item, source: Uint8Array = new Uint8Array()): Success | CoterieError {
  try {
    const line = parseDocument<Line>(source);
    if (!Number.isInteger(line.status)) throw new SyntaxError("a result has no status");
    if (line.partial && !bucket.acceptsPartial(line.partialRead, base64 === undefined)) return partialWrite();
    if (line.partialRead && !isRead && bucket.failsOnPartial) return partialWrite();
    const isMissing = isRead && line.status === 404 && line.key !== undefined;
    return line.status <= 300 || isMissing ? line : problem(line.status, line.problem ?? {}, isRead, false);
  } catch (cause) {
    return new UnavailableError("unreachable", "the response is incomplete", 0, !isRead, cause);
  }
}

function resultOf(item: Item, outcome: Success | CoterieError, resent: boolean): BatchResult {
  const { key, base64, contentType } = item;
  const { name } = item.bucket;
  return {
    key,
    error: outcome instanceof CoterieError ? outcome : undefined,
    resent,
    ...(outcome instanceof CoterieError && !isFinal(item, outcome) && { pending: true }),
    get(bucket) {
      if (bucket?.name !== name) throw invalid("the bucket", bucket?.name ?? bucket, `the bucket object of '${name}'`);
      if (outcome instanceof CoterieError) throw outcome;
      const siblings =
        base64 === undefined ? siblingsOf(outcome) : [{ base64, contentType, expiresAt: outcome.expiresAt }];
      return Object.assign(bucket.merged(key, siblings, outcome.context), outcome.partialRead ? { partial: true } : {});
    },
  };
}
