import { hasCode } from "./errors.js";

/**
 * A generator queues `return()` and `throw()` behind a pending `next()`, which may wait forever.
 * Here they first abort the signal that `iterate` gets, and that `next()` reports `done`.
 */
export function closable<T, R>(iterate: (closed: AbortSignal) => AsyncGenerator<T, R>): AsyncGenerator<T, R> {
  const closing = new AbortController();
  async function* run(): AsyncGenerator<T, R> {
    try {
      return yield* iterate(closing.signal);
    } catch (error) {
      if (hasCode(error, "cancelled") && closing.signal.aborted && error.cause === closing.signal.reason) {
        return undefined as R;
      }
      throw error;
    }
  }
  const generator = run();
  for (const method of ["return", "throw"] as const) {
    const close = generator[method].bind(generator);
    generator[method] = (value: R) => {
      closing.abort();
      return close(value);
    };
  }
  return generator;
}
