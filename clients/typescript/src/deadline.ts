import { performance } from "node:perf_hooks";
import { CoterieError, UnavailableError } from "./errors.js";

/** Calls share one listener for each signal, because Node.js warns of more than ten. */
const waiters = new WeakMap<AbortSignal, Set<() => void>>();

function waitersOf(signal: AbortSignal): Set<() => void> {
  const found = waiters.get(signal) ?? new Set();
  if (!waiters.has(signal)) {
    waiters.set(signal, found);
    signal.addEventListener("abort", () => {
      for (const wake of found) wake();
    });
  }
  return found;
}

const MAX_TIMER_MS = 2 ** 31 - 1;

/** The caller's timeout and signal, which bound all steps of a call. */
export class Deadline {
  private readonly endsAt: number;

  constructor(
    private readonly timeoutMs = Infinity,
    private readonly signal?: AbortSignal,
  ) {
    this.endsAt = performance.now() + timeoutMs;
  }

  /** Throws if the call must end. */
  check(mayHaveApplied = false): void {
    if (this.signal?.aborted) {
      const { reason } = this.signal;
      throw reason?.name === "TimeoutError"
        ? new UnavailableError("timeout", "the call's signal timed out", 0, mayHaveApplied, reason)
        : new CoterieError("cancelled", "the call's signal was aborted", 0, mayHaveApplied, reason);
    }
    if (this.remainingMs <= 0) {
      throw new UnavailableError("timeout", `the call took more than ${this.timeoutMs} ms`, 0, mayHaveApplied);
    }
  }

  /** Ends early at the deadline, or when the function that `onSleep` gets is called. */
  sleep(ms: number, onSleep?: (wake: () => void) => void): Promise<void> {
    return new Promise((resolve) => {
      const waiting = this.signal && waitersOf(this.signal);
      const wake = () => {
        clearTimeout(timer);
        waiting?.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.max(0, Math.ceil(Math.min(ms, this.remainingMs, MAX_TIMER_MS))));
      waiting?.add(wake);
      onSleep?.(wake);
    });
  }

  /** Waits for a function of the caller. */
  async bound<T>(result: T | Promise<T>): Promise<T> {
    let isSettled = !this.signal && this.endsAt === Infinity;
    const settled = Promise.allSettled([result]).then(() => {
      isSettled = true;
    });
    while (!isSettled) {
      this.check();
      await this.sleep(Infinity, (wake) => settled.then(wake));
    }
    return result;
  }

  private get remainingMs(): number {
    if (this.signal?.aborted) return 0;
    return this.endsAt === Infinity ? Infinity : this.endsAt - performance.now();
  }
}
