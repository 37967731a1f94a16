/// <reference lib="esnext.disposable" preserve="true" />
import { performance } from "node:perf_hooks";
import { asUnknown, ConflictError, type CoterieError } from "./errors.js";
import { segment } from "./escaping.js";
import type { HeaderFields } from "./http.js";
import { type CallOptions, FENCE, jsonRequest, type Scope } from "./scope.js";
import { backoffMs, type Request } from "./transport.js";

const RENEWALS_PER_TTL = 3;
/** Leaves time to notice a frozen node, and to try another. */
const MIN_CLEANUP_TIMEOUT_MS = 5000;

export interface WithHeaders<Client> {
  withHeaders(headers: HeaderFields): Client;
}

export const lockPath = (name: string) => `/v1/locks/${segment("the lock name", name)}`;

export function releaseRequest(name: string, token: number): Request {
  return { method: "DELETE", target: `${lockPath(name)}?token=${token}`, resend: true, waitMs: 0 };
}

/** Bounds a release for which the caller cannot give a timeout. */
export function cleanupOptions(scope: Scope): CallOptions {
  return { timeoutMs: Math.max(scope.transport.timeoutMs, MIN_CLEANUP_TIMEOUT_MS) };
}

/** A held lock. The client's type is a parameter, because the client imports this module. */
export class Lease<Client> {
  private readonly loss = new AbortController();
  private readonly end = new AbortController();
  private renewal: ReturnType<typeof setTimeout> | undefined;
  private expiry: ReturnType<typeof setTimeout> | undefined;
  /** Aborts when the lock is lost, with a `CoterieError` as its reason. A release does not abort it. */
  readonly signal: AbortSignal = this.loss.signal;

  constructor(
    private readonly client: WithHeaders<Client>,
    private readonly scope: Scope,
    readonly name: string,
    /** The fencing token, which is higher for each later holder. */
    readonly token: number,
    private readonly ttlMs: number,
    /** When the last successful request was sent. The cluster starts the lease later. */
    private leasedAt: number,
  ) {}

  /** @internal Begins the renewals. */
  async start(acquisition: Scope): Promise<void> {
    // After a long wait, it is unknown how much of the lease is left.
    if (performance.now() - this.leasedAt > this.ttlMs / RENEWALS_PER_TTL) await this.renew(acquisition);
    this.schedule();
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
    await scope.send(releaseRequest(this.name, this.token));
  }

  /** @internal The holder's writes may have taken effect. */
  throwIfLost(): void {
    if (!this.isHeld && this.signal.aborted) throw asUnknown(this.signal.reason);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.throwIfLost();
    if (this.isHeld) await this.release(cleanupOptions(this.scope));
  }

  private async renew(scope: Scope, timeoutMs?: number): Promise<void> {
    const sentAt = performance.now();
    const request = jsonRequest("PUT", lockPath(this.name), { token: this.token });
    await scope.json<{ token: number }>({ ...request, resend: true, waitMs: 0, timeoutMs }, "token");
    this.leasedAt = sentAt;
  }

  private schedule(failures = 0): void {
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
        (error) => (error instanceof ConflictError ? this.lose(error) : this.schedule(failures + 1)),
      );
    clearTimeout(this.expiry);
    this.expiry = setTimeout(() => this.expire(), this.ttlMs - ageMs);
    this.renewal = setTimeout(renew, Math.max(intervalMs - ageMs, failures && backoffMs(failures)));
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
