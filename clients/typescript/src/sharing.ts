import { performance } from "node:perf_hooks";
import { nextTick } from "node:process";
// The fake timers of an application's tests replace the global function, and would hold its calls forever.
import { setImmediate } from "node:timers";
import type { Connector, Exchange, Message, Reply } from "./http.js";
import { SharedAttempt } from "./shared-attempt.js";
import { type Route, SharedRequest } from "./shared-request.js";

const MAX_ENTRIES = 64;
const MAX_FRAME_BYTES = 60 << 10;
const MAX_WAIT_MS = 1;
const PAUSE_AFTER_REFUSAL_MS = 60_000;
const PAUSE_AFTER_LARGE_VALUES_MS = 1000;

/** Lets a client's concurrent calls share requests. The tests of the laws lower its limits, so that a lone call does. */
export class Sharing {
  /** With no more calls in flight, none waits for others. */
  readonly maxUnsharedCalls = 4;
  readonly minEntries = 2;
  /** The URLs of the nodes for which attempts are waiting. */
  readonly collecting = new Set<string>();

  connector(url: string, connect: Connector): Connector {
    const collector = new Collector(this, url, connect);
    return (message, done) => (message.mayShare && collector.add(message, done)) || connect(message, done);
  }
}

/** Sends the attempts that one turn of the event loop has for a node in as few requests as possible. */
class Collector implements Route {
  private waiting: SharedAttempt[] = [];
  private overdueAt = Infinity;
  private sharesAt = 0;
  private sharesReadsAt = 0;

  constructor(
    private readonly sharing: Sharing,
    private readonly url: string,
    readonly connect: Connector,
  ) {}

  /** Returns nothing if the message must be sent alone. */
  add(message: Message, done: (result: Reply | Error) => void): Exchange | undefined {
    const now = performance.now();
    if (now < this.sharesAt || (now < this.sharesReadsAt && message.method === "GET")) return undefined;
    const attempt = SharedAttempt.of(message, done);
    if (attempt) this.enqueue(attempt, now);
    return attempt;
  }

  // A call that ends reads `wasSent` some microtasks before it aborts its attempt, so no microtask may flush.
  enqueue(attempt: SharedAttempt, now = performance.now()): void {
    if (this.waiting.push(attempt) === 1) {
      this.overdueAt = now + MAX_WAIT_MS;
      this.sharing.collecting.add(this.url);
      setImmediate(this.flush);
    } else if (now >= this.overdueAt) {
      this.overdueAt = Infinity;
      nextTick(this.flush);
    }
  }

  onRefusal(): void {
    this.sharesAt = performance.now() + PAUSE_AFTER_REFUSAL_MS;
  }

  onLargeValues(): void {
    this.sharesReadsAt = performance.now() + PAUSE_AFTER_LARGE_VALUES_MS;
  }

  private readonly flush = (): void => {
    const listening = this.waiting.filter((attempt) => attempt.isListening);
    this.waiting = [];
    this.sharing.collecting.delete(this.url);
    for (const group of Map.groupBy(listening, (attempt) => attempt.group).values()) {
      for (const attempts of split(group)) {
        if (attempts.length >= this.sharing.minEntries) new SharedRequest(this, attempts).start();
        else attempts[0]?.sendAlone(this.connect);
      }
    }
  };
}

function* split(group: SharedAttempt[]): Generator<SharedAttempt[]> {
  let part: SharedAttempt[] = [];
  let bytes = 0;
  for (const attempt of group) {
    if (part.length === MAX_ENTRIES || bytes + attempt.bytes > MAX_FRAME_BYTES) {
      yield part;
      [part, bytes] = [[], 0];
    }
    part.push(attempt);
    bytes += attempt.bytes;
  }
  yield part;
}
