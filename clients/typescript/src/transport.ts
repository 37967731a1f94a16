import { CoterieError, isRetriable, problem, UnavailableError } from "./errors.js";
import { exchange, type Fetch, type Reply, sleep, wasNotSent } from "./http.js";
import { HedgeBudget, type Node, type NodeSelector } from "./nodes.js";

/** Half of the time for which the cluster deduplicates request ids. */
const MAX_RETRY_WINDOW_MS = 300_000;
const MAX_RETRY_AFTER_MS = 60_000;
const CHECK_INTERVAL_MS = 250;
const MIN_UPLOAD_BYTES_PER_MS = 64;
const MAX_QUEUED = 100_000;

export type HeaderFields = Record<string, string>;

export interface Request {
  method: string;
  target: string;
  headers: HeaderFields;
  body?: Uint8Array;
  /** Whether a write may be repeated after an unknown outcome, or how to find that out. */
  resend?: boolean | (() => Promise<boolean>);
  onResend?: () => void;
}

/** What the requests of a client share, and the limit on those in flight. */
export class Transport {
  readonly hedges = new HedgeBudget();
  readonly #headers: HeaderFields;
  private readonly queue: (() => void)[] = [];
  private turns = 0;

  constructor(
    readonly fetch: Fetch,
    readonly nodes: NodeSelector,
    headers: HeaderFields,
    readonly timeoutMs: number,
    readonly attempts: number,
    private freeConnections: number,
  ) {
    this.#headers = headers;
  }

  /** Returns a successful response, or a read's 404 for a missing key. */
  async send(request: Request): Promise<Reply> {
    if (this.freeConnections > 0) this.freeConnections--;
    else if (this.queue.length < MAX_QUEUED) await new Promise<void>((resolve) => this.queue.push(resolve));
    else throw new UnavailableError("overloaded", `${MAX_QUEUED} requests already wait for a connection`);
    try {
      return await this.sendUnqueued(request);
    } finally {
      const next = this.queue.shift();
      if (next) next();
      else this.freeConnections++;
    }
  }

  /** For a request that another one waits for, which could otherwise deadlock. */
  sendUnqueued(request: Request): Promise<Reply> {
    return new Call(this, request, new Headers({ ...this.#headers, ...request.headers }), this.turns++).run();
  }
}

interface Attempt {
  node: Node;
  startedAt: number;
  abort: AbortController;
  result?: Reply | Error;
}

/** One request across all its attempts. A slow attempt may get a second one beside it, called a hedge. */
class Call {
  private readonly nodes: NodeSelector;
  private readonly isRead: boolean;
  private readonly isKeyRead: boolean;
  private readonly retryUntil = performance.now() + MAX_RETRY_WINDOW_MS;
  private readonly tried: Node[] = [];
  private readonly running = new Set<Attempt>();
  private readonly notBefore = new Map<Node, number>();
  private readonly failures = new Map<Node, string>();
  private mayHaveApplied = false;
  private mayResend: boolean;
  private resendLookup: Promise<void> | undefined;
  private wake = () => {};

  constructor(
    private readonly transport: Transport,
    private readonly request: Request,
    private readonly headers: Headers,
    private readonly turn: number,
  ) {
    this.nodes = transport.nodes;
    this.isRead = request.method === "GET" || request.method === "HEAD";
    this.isKeyRead = this.isRead && request.target.split("/").length === 5;
    this.mayResend = this.isRead || request.resend === true;
  }

  async run(): Promise<Reply> {
    try {
      for (;;) {
        const result = await this.attempt();
        if (!(result instanceof CoterieError)) return result;
        if (!this.hasAttemptsLeft()) throw result;
        if (this.mayHaveApplied) {
          await this.lookUpResend();
          if (!this.mayResend) throw result;
        }
        await sleep(this.pauseMs());
      }
    } finally {
      for (const attempt of this.running) attempt.abort.abort();
    }
  }

  /** Returns an error that may be retried, and throws a final one. */
  private async attempt(): Promise<Reply | CoterieError> {
    const probed = new Map<Node, Error | undefined>();
    let node = this.nodes.choose(this.turn, this.tried);
    while (node && this.nodes.usesProbes && !node.isIdentified && !probed.has(node)) {
      probed.set(node, await node.probe());
      node = this.nodes.choose(this.turn, this.tried);
    }
    if (!node) throw new UnavailableError("unreachable", this.nodes.describeRegions(), 0, this.mayHaveApplied);
    const probeFailure = probed.get(node);
    if (probeFailure) {
      this.tried.push(node);
      return this.onFailure(node, probeFailure, false);
    }
    if (this.waitMs(node) > 0) await sleep(this.waitMs(node));
    this.start(node);
    for (let delayMs = this.transport.hedges.delayMs; ; delayMs = CHECK_INTERVAL_MS) {
      const timer = setTimeout(() => this.wake(), delayMs);
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
      clearTimeout(timer);
      for (const attempt of [...this.running]) {
        if (attempt.result) {
          this.running.delete(attempt);
          const result = this.finish(attempt, attempt.result);
          if (!(result instanceof CoterieError) || this.running.size === 0) return result;
        } else if (this.nodes.usesProbes) this.check(attempt.node);
      }
    }
  }

  private start(node: Node): void {
    const { method, target, body } = this.request;
    const timeoutMs = this.transport.timeoutMs + (body?.length ?? 0) / MIN_UPLOAD_BYTES_PER_MS;
    const attempt: Attempt = { node, startedAt: performance.now(), abort: new AbortController() };
    const init = { method, headers: this.headers, body };
    if (this.mayHaveApplied || this.running.size > 0) this.request.onResend?.();
    this.tried.push(node);
    this.running.add(attempt);
    node.inFlight++;
    void exchange(this.transport.fetch, node.url + target, init, timeoutMs, attempt.abort).then((result) => {
      node.inFlight--;
      attempt.result = result;
      this.wake();
    });
  }

  /** Listings are costly, and a repeated write can leave a sibling, so they wait until the node is frozen. */
  private check(node: Node): void {
    node.probeAtMostEvery(CHECK_INTERVAL_MS);
    const { isFrozen } = node;
    if (this.running.size > 1 || !this.hasAttemptsLeft() || !(this.isKeyRead || isFrozen)) return;
    const other = this.nodes.choose(this.turn, this.tried);
    if (!other?.isIdentified || other === node || other.isDown || this.waitMs(other) > 0) return;
    void this.lookUpResend();
    // A sick node must not overtake a healthy one, because its response may be stale.
    if (!isFrozen && other.isSick && !node.isSick) return;
    if (isFrozen ? this.mayResend : this.transport.hedges.tryHedge()) this.start(other);
  }

  private finish({ node, startedAt }: Attempt, reply: Reply | Error): Reply | CoterieError {
    if (reply instanceof Error) return this.onFailure(node, reply, !wasNotSent(reply));
    node.onResponse(reply);
    if (this.isKeyRead) this.transport.hedges.onRead(performance.now() - startedAt);
    const { status, headers, body } = reply;
    if (status >= 200 && status <= 300) return reply;
    const error = problem(status, body, this.isRead, this.mayHaveApplied || this.running.size > 0);
    // A proxy's 404 does not mean that the key is missing. A response to HEAD has no problem document.
    const isMissing = status === 404 && (error.code === "not-found" || headers.has("Coterie-Coordinator"));
    if (this.isKeyRead && isMissing) return reply;
    if (status >= 500 && this.nodes.usesProbes) node.probeAtMostEvery(CHECK_INTERVAL_MS);
    const retryAfterMs = 1000 * Number(headers.get("Retry-After"));
    if (!isRetriable(status) || retryAfterMs > MAX_RETRY_AFTER_MS) throw error;
    if (retryAfterMs > 0) this.notBefore.set(node, performance.now() + retryAfterMs + this.pauseMs());
    this.mayHaveApplied = error.mayHaveApplied;
    return error;
  }

  private onFailure(node: Node, cause: Error, wasSent: boolean): CoterieError {
    node.hasFailed = true;
    this.mayHaveApplied ||= wasSent && !this.isRead;
    this.failures.set(node, `${node.url}: ${cause.message || "cannot connect"}`);
    return new UnavailableError("unreachable", [...this.failures.values()].join("; "), 0, this.mayHaveApplied, cause);
  }

  private async lookUpResend(): Promise<void> {
    if (typeof this.request.resend !== "function") return;
    this.resendLookup ??= this.request.resend().then(
      (isSafe) => {
        this.mayResend = isSafe;
      },
      () => {
        this.resendLookup = undefined;
      },
    );
    await this.resendLookup;
  }

  private hasAttemptsLeft(): boolean {
    return this.tried.length < this.transport.attempts && performance.now() < this.retryUntil;
  }

  private waitMs(node: Node): number {
    return (this.notBefore.get(node) ?? 0) - performance.now();
  }

  private pauseMs(): number {
    return ((1 + Math.random()) / 2) * (25 << Math.min(this.tried.length, 6));
  }
}
