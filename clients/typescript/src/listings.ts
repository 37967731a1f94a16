// The requests that go through a bucket page by page.
import { record, requireIntegers } from "./arguments.js";
import type { Entry } from "./documents.js";
import { asUnknown, CoterieError, isTransient } from "./errors.js";
import { escapeKey, query, unescapeKey } from "./escaping.js";
import type { CallOptions, Scope } from "./scope.js";
import { RETRY_PAUSE_MS } from "./transport.js";

interface Page<K> {
  keys: K[];
  next?: string;
  partial?: boolean;
  missingRegions?: string[];
}

/** Pass `next` as `after` for the following page. With `partial` or `missingRegions`, keys may be missing. */
export interface KeyPage extends Page<string> {}

/** The bounds are whole keys, including the prefix. */
export interface RangeOptions extends CallOptions {
  /** The inclusive lower bound. */
  from?: string | undefined;
  /** The exclusive lower bound. */
  after?: string | undefined;
  /** The exclusive upper bound. */
  before?: string | undefined;
  reverse?: boolean;
  /** Reads one partition, counted from 0. The bucket then needs no collections. */
  partition?: number;
  /** The most entries in total. */
  limit?: number;
  /** 1 to 1,000. The default is 100. */
  pageSize?: number;
}

type Query = Parameters<typeof query>[0];

async function readPage<K>(scope: Scope, path: string, parameters: Query): Promise<Page<K>> {
  // Listings have no sessions, but a majority has the keys that a session wrote.
  const { "coterie-consistency": consistency, "coterie-r": r = "quorum" } = scope.headers;
  const listing = consistency === "session" ? scope.without("coterie-consistency").with({ "coterie-r": r }) : scope;
  return listing.json<Page<K>>({ method: "GET", target: `${path}?${query(parameters)}` }, "keys");
}

export async function keyPage(
  scope: Scope,
  path: string,
  prefix: string,
  after?: string,
  limit = 1000,
): Promise<KeyPage> {
  const bounds = { prefix: escapeKey("the prefix", prefix), after: after ? escapeKey("after", after) : undefined };
  const page = await readPage<string>(scope, path, { ...bounds, limit });
  return { ...page, keys: page.keys.map(unescapeKey), ...(page.next && { next: unescapeKey(page.next) }) };
}

/** Logs a warning if a page is incomplete, which takes a sloppy quorum or R + W <= N. */
export async function* paginate<K, T>(
  bucket: string,
  read: (next?: string) => Promise<Page<K>>,
  convert: (key: K) => T,
): AsyncGenerator<T> {
  let next: string | undefined;
  let hasWarned = false;
  do {
    const page = await read(next);
    if ((page.partial || page.missingRegions?.length) && !hasWarned) {
      hasWarned = true;
      console.warn(
        `coterie: the listing of '${bucket}' may lack keys or include deleted ones: replicas are unreachable`,
      );
    }
    for (const key of page.keys) yield convert(key);
    next = page.next;
  } while (next);
}

/** Returns the function that reads the range's pages. */
export function rangePages(base: Scope, path: string, prefix: string, options: RangeOptions, closed: AbortSignal) {
  const { from, after, before, reverse, partition, limit, pageSize = 100, ...call } = record(options);
  requireIntegers({ pageSize, limit: limit ?? 1 });
  const scope = base.begin(call).until(closed);
  const range: Query = { values: true, reverse, partition };
  for (const [name, key] of Object.entries({ prefix, from, after, before })) {
    if (key !== undefined) range[name] = escapeKey(name, key);
  }
  let remaining = limit ?? Infinity;
  return async (next?: string): Promise<Page<Entry>> => {
    const rest = next && (reverse ? { before: next } : { from: undefined, after: next });
    const page = await readPage<Entry>(scope, path, { ...range, ...rest, limit: Math.min(pageSize, remaining) });
    remaining -= page.keys.length;
    return remaining > 0 ? page : { ...page, next: undefined };
  };
}

/** A page is repeated only if the node has ended it, because a late attempt could delete newer keys. */
export async function deletePages(scope: Scope, path: string, selection: Query): Promise<number> {
  let deleted = 0;
  let failures = 0;
  let mayHaveApplied = false;
  let after: string | undefined;
  let gap: string | undefined;
  for (;;) {
    try {
      const target = `${path}?${query({ ...selection, after })}`;
      const page = await scope.json<Page<never> & { deleted: number }>({ method: "DELETE", target }, "deleted");
      [deleted, failures, after] = [deleted + page.deleted, 0, page.next];
      if (page.missingRegions && scope.headers["coterie-quorum"] !== "local") {
        gap = `the regions ${page.missingRegions.join(", ")} are unreachable`;
      } else if (page.partial) gap = "too few replicas were read";
      if (!after) break;
    } catch (error) {
      if (!(error instanceof CoterieError)) throw error;
      const count = Number(error.problem.deleted ?? 0);
      [deleted, failures] = [deleted + count, count > 0 ? 0 : failures + 1];
      mayHaveApplied ||= error.mayHaveApplied || deleted > 0;
      if (!isTransient(error.status) || !("deleted" in error.problem) || failures >= scope.transport.attempts) {
        throw mayHaveApplied ? asUnknown(error) : error;
      }
      await scope.deadline.sleep(RETRY_PAUSE_MS);
    }
  }
  if (gap) throw new CoterieError("partial", `keys may remain, because ${gap}; deleted keys: ${deleted}`, 200, true);
  return deleted;
}
