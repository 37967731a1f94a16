/// <reference lib="esnext.disposable" preserve="true" />
import { performance } from "node:perf_hooks";
import { record, requireIntegers } from "./arguments.js";
import { asUnknown, ConflictError, CoterieError, hasCode } from "./errors.js";
import { segment } from "./escaping.js";
import type { HeaderFields } from "./http.js";
import { FENCE } from "./keys.js";
import { type CallOptions, jsonRequest, type Scope } from "./scope.js";
import { backoffMs } from "./transport.js";

/** `signal` and `timeoutMs` bound only the acquisition. */
export interface LockOptions extends CallOptions {
  /** What other clients see as the holder. The default has the process id. */
  owner?: string;
  /** When the lock of a crashed holder expires: 1 s to 1 h. The default is 10,000. */
  ttlMs?: number;
  /** How long to wait for the current holder. The default is 0. */
  waitMs?: number;
}

/** The longest wait that a node allows for one request. */
const MAX_WAIT_MS = 50_000;
const RENEWALS_PER_TTL = 3;

const pathOf = (name: string) => `/v1/locks/${segment("the lock name", name)}`;

/** A held lock. The client's type is a parameter, because the client imports this module. */
export class Lease<Client> {
  private readonly loss = new AbortController();
  private readonly end = new AbortController();
  private renewal: ReturnType<typeof setTimeout> | undefined;
  private expiry: ReturnType<typeof setTimeout> | undefined;
  /** Aborts when the lock is lost, with a `CoterieError` as its reason. A release does not abort it. */
  readonly signal: AbortSignal = this.loss.signal;

  private constructor(
    private readonly client: { withHeaders(headers: HeaderFields): Client },
    private readonly scope: Scope,
    readonly name: string,
    /** The fencing token, which is higher for each later holder. */
    readonly token: number,
    private readonly ttlMs: number,
    /** When the last successful request was sent. The cluster starts the lease later. */
    private leasedAt: number,
  ) {}

  /** @internal */
  static async acquire<C>(
    client: { withHeaders(headers: HeaderFields): C },
    base: Scope,
    name: string,
    options: LockOptions,
  ): Promise<Lease<C>> {
    const { owner = `process ${process.pid}`, ttlMs = 10_000, waitMs = 0, ...call } = record(options);
    requireIntegers({ ttlMs, waitMs }, 0);
    const scope = base.without(FENCE).begin(call);
    const waitUntil = performance.now() + waitMs;
    for (;;) {
      const sentAt = performance.now();
      const wait = Math.max(0, Math.min(Math.ceil(waitUntil - sentAt), MAX_WAIT_MS));
      const request = jsonRequest("POST", pathOf(name), { owner, ttl: `${ttlMs}ms`, wait: `${wait}ms` });
      let lock: Lease<C> | undefined;
      try {
        const { token } = await scope.json<{ token: number }>({ ...request, waitMs: wait || undefined }, "token");
        lock = new Lease(client, scope.begin({}), name, token, ttlMs, sentAt);
        // After a long wait, it is unknown how much of the lease is left.
        if (performance.now() - sentAt > ttlMs / RENEWALS_PER_TTL) await lock.renew(scope);
        lock.schedule();
        return lock;
      } catch (error) {
        if (hasCode(error, "locked") && performance.now() < waitUntil) continue;
        throw lock && error instanceof CoterieError ? asUnknown(error) : error;
      }
    }
  }

  /** Whether the lock is neither released nor lost, and its lease has not expired by the local clock. */
  get isHeld(): boolean {
    if (performance.now() >= this.leasedAt + this.ttlMs) this.expire();
    return !this.end.signal.aborted;
  }

  /** A client whose requests a strong key rejects once a later holder has accessed it. */
  fenced(): Client {
    return this.client.withHeaders({ [FENCE]: `${this.name}=${this.token}` });
  }

  /** Ends the renewals and frees the lock. If that fails, the lock expires by itself. */
  async release(options?: CallOptions): Promise<void> {
    const scope = this.scope.begin(options);
    this.stop();
    await scope.send({ method: "DELETE", target: `${pathOf(this.name)}?token=${this.token}`, resend: true, waitMs: 0 });
  }

  /** @internal The holder's writes may have taken effect. */
  throwIfLost(): void {
    if (!this.isHeld && this.signal.aborted) throw asUnknown(this.signal.reason);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.throwIfLost();
    if (this.isHeld) await this.release();
  }

  private async renew(scope: Scope, timeoutMs?: number): Promise<void> {
    const sentAt = performance.now();
    const request = jsonRequest("PUT", pathOf(this.name), { token: this.token });
    await scope.json<{ token: number }>({ ...request, resend: true, waitMs: 0, timeoutMs }, "token");
    this.leasedAt = sentAt;
  }

  private schedule(minPauseMs = 0): void {
    if (!this.isHeld) return;
    const ageMs = performance.now() - this.leasedAt;
    const intervalMs = this.ttlMs / RENEWALS_PER_TTL;
    // The short timeout leaves time to try another node.
    const renew = () =>
      this.renew(
        this.scope.begin({ signal: this.end.signal }),
        Math.min(intervalMs, this.scope.transport.timeoutMs),
      ).then(
        () => this.schedule(),
        (error) => (error instanceof ConflictError ? this.lose(error) : this.schedule(backoffMs(1))),
      );
    clearTimeout(this.expiry);
    this.expiry = setTimeout(() => this.expire(), this.ttlMs - ageMs);
    this.renewal = setTimeout(renew, Math.max(intervalMs - ageMs, minPauseMs));
  }

  private expire(): void {
    this.lose(new ConflictError("lost", `the lock '${this.name}' was not renewed within its ttl`));
  }

  private lose(cause: CoterieError): void {
    if (this.end.signal.aborted) return;
    this.stop();
    this.loss.abort(cause);
  }

  private stop(): void {
    clearTimeout(this.renewal);
    clearTimeout(this.expiry);
    this.end.abort();
  }
}
