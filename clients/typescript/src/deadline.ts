import { performance } from "node:perf_hooks";
import { CoterieError, UnavailableError } from "./errors.js";

/** Calls share one listener for each signal, because Node.js warns of more than ten. */
const waiters = new WeakMap<AbortSignal, Set<() => void>>();

function onAbort(this: AbortSignal): void {
  for (const wake of waiters.get(this) ?? []) wake();
}

/** Returns the function that unsubscribes. Node.js never collects a combined signal that has a listener. */
function subscribe(signal: AbortSignal, wake: () => void): () => void {
  const waiting = waiters.get(signal) ?? new Set();
  if (waiting.size === 0) signal.addEventListener("abort", onAbort);
  waiters.set(signal, waiting.add(wake));
  return () => {
    if (waiting.delete(wake) && waiting.size === 0) signal.removeEventListener("abort", onAbort);
  };
}

const MAX_TIMER_MS = 2 ** 31 - 1;

/** The caller's timeout and signal, which bound all steps of a call. */
export class Deadline {
  constructor(
    private readonly timeoutMs = Infinity,
    private readonly signals: readonly AbortSignal[] = [],
    private readonly endsAt = performance.now() + timeoutMs,
  ) {}

  /** The same deadline, which a further signal can end. */
  until(signal: AbortSignal): Deadline {
    return new Deadline(this.timeoutMs, [signal, ...this.signals], this.endsAt);
  }

  /** Throws if the call must end. `cause` says why it took so long. */
  check(mayHaveApplied = false, cause?: unknown): void {
    for (const { aborted, reason } of this.signals) {
      if (!aborted) continue;
      throw reason?.name === "TimeoutError"
        ? new UnavailableError("timeout", "the call's signal timed out", 0, mayHaveApplied, reason)
        : new CoterieError("cancelled", "the call's signal was aborted", 0, mayHaveApplied, reason);
    }
    if (this.remainingMs <= 0) {
      throw new UnavailableError("timeout", `the call took more than ${this.timeoutMs} ms`, 0, mayHaveApplied, cause);
    }
  }

  /** Ends early at the deadline, or when the function that `onSleep` gets is called. */
  sleep(ms: number, onSleep?: (wake: () => void) => void): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        for (const unsubscribe of subscriptions) unsubscribe();
        resolve();
      };
      const subscriptions = this.signals.map((signal) => subscribe(signal, wake));
      const timer = setTimeout(wake, Math.max(0, Math.ceil(Math.min(ms, this.remainingMs, MAX_TIMER_MS))));
      onSleep?.(wake);
    });
  }

  /** Waits for a task that the deadline cannot end, such as the caller's function. Its later failure is ignored. */
  async bound<T>(result: T | Promise<T>): Promise<T> {
    let isSettled = this.signals.length === 0 && this.endsAt === Infinity;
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
    if (this.signals.some((signal) => signal.aborted)) return 0;
    return this.endsAt === Infinity ? Infinity : this.endsAt - performance.now();
  }
}
