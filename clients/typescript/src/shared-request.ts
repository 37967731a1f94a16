import { AsyncLocalStorage } from "node:async_hooks";
import { encodeFrame, FrameReader, MULTIPLEX } from "./frames.js";
import {
  type BodyReader,
  CLUSTER,
  type Connector,
  type Exchange,
  type HeaderFields,
  isFromNode,
  isReply,
  type Reply,
} from "./http.js";
import type { SharedAttempt } from "./shared-attempt.js";

/** A shared request belongs to none of its callers, so it starts in the context that has loaded this module. */
const outsideCalls = AsyncLocalStorage.snapshot();

/** The result of a get whose value would hold up the others. */
const TOO_LARGE = 303;

/** What a shared request needs from, and reports to, the sender for its node. */
export interface Route {
  readonly connect: Connector;
  enqueue(attempt: SharedAttempt): void;
  onRefusal(): void;
  onLargeValues(): void;
}

/** Whether a status proves that no entry has started, and may concern only the shared request's method, path or size. */
function isRefusal(reply: Reply): boolean {
  const { status } = reply;
  // A gateway may let anyone read, but require credentials for a POST.
  if (status === 401) return !isFromNode(reply);
  return status === 501 || (status > 300 && status < 500 && status !== 408 && status !== 429);
}

/** One exchange that carries several attempts. Each gets the response or failure that it would get alone. */
export class SharedRequest implements Exchange {
  private exchange: Exchange | undefined;
  private largeValues = 0;

  constructor(
    private readonly route: Route,
    private readonly attempts: SharedAttempt[],
  ) {}

  start(): void {
    for (const attempt of this.attempts) attempt.carrier = this;
    const message = {
      method: "POST",
      target: "/v1/batch",
      headers: { ...this.attempts[0]?.outerHeaders, "content-type": MULTIPLEX },
      body: encodeFrame(this.attempts),
      stream: (status: number, headers: HeaderFields) => this.readerFor(status, headers),
    };
    try {
      this.exchange = outsideCalls(() => this.route.connect(message, (result) => this.onEnd(result)));
    } catch {
      for (const attempt of this.attempts) attempt.sendAlone(this.route.connect);
    }
  }

  wasSent(): boolean {
    return this.exchange?.wasSent() ?? false;
  }

  /** An attempt has stopped listening. */
  abort(): void {
    const { listeners } = this;
    // The caller of that write is told that it was not sent, so it must never be.
    const mustWithdraw = !this.wasSent() && this.attempts.some((attempt) => !attempt.isListening && !attempt.isRead);
    if (listeners.length > 0 && !mustWithdraw) return;
    this.exchange?.abort();
    for (const attempt of listeners) {
      attempt.carrier = undefined;
      this.route.enqueue(attempt);
    }
  }

  private isAwaitedBy(attempt: SharedAttempt): boolean {
    return attempt.isListening && attempt.carrier === this;
  }

  private get listeners(): SharedAttempt[] {
    return this.attempts.filter((attempt) => this.isAwaitedBy(attempt));
  }

  private readerFor(status: number, headers: HeaderFields): BodyReader | undefined {
    if (status !== 200 || !(CLUSTER in headers) || headers["content-type"]?.split(";")[0] !== MULTIPLEX) return;
    const common: HeaderFields = {};
    for (const name in headers) if (name.startsWith("coterie-")) common[name] = headers[name] as string;
    const frames = new FrameReader(this.attempts.length, common, (index, reply) => this.onResult(index, reply));
    return (chunk) => {
      try {
        frames.read(chunk);
        if (frames.isComplete) return true;
      } catch (cause) {
        this.onEnd(new Error(`the shared response is malformed: ${(cause as Error).message}`, { cause }));
      }
      if (!this.attempts.some((attempt) => this.isAwaitedBy(attempt))) this.exchange?.abort();
      return false;
    };
  }

  private onResult(index: number, reply: Reply): void {
    const attempt = this.attempts[index] as SharedAttempt;
    if (reply.status !== TOO_LARGE) attempt.finish(reply);
    else if (!attempt.isRead) throw new Error("a write is redirected");
    else {
      if (++this.largeValues > this.attempts.length / 2) this.route.onLargeValues();
      attempt.sendAlone(this.route.connect);
    }
  }

  /** `result` is a failure, or a response without frames. */
  private onEnd(result: Reply | Error): void {
    const { listeners, route } = this;
    const isRefused = isReply(result) && isRefusal(result);
    if (!isReply(result) || (result.status > 300 && !isRefused)) {
      for (const attempt of listeners) attempt.finish(result);
      return;
    }
    route.onRefusal();
    for (const attempt of listeners) {
      if (isRefused || attempt.isRead) attempt.sendAlone(route.connect);
      // A success without results acknowledges nothing, but a proxy may have passed the writes on.
      else attempt.finish(isFromNode(result) ? new Error("the shared response has no results") : result);
    }
  }
}
