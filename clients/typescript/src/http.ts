/** A response with its whole body. */
export interface Reply {
  status: number;
  headers: Headers;
  body: Uint8Array;
}

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

export const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

/** One exchange, whose timeout includes the body. It returns a failure instead of throwing it. */
export async function exchange(
  fetch: Fetch,
  url: string,
  init: RequestInit,
  timeoutMs: number,
  abort = new AbortController(),
): Promise<Reply | Error> {
  const timer = setTimeout(() => abort.abort(new Error("no response in time")), timeoutMs);
  try {
    // Nodes never redirect, so a redirect comes from a proxy, and must not count as a success.
    const response = await fetch(url, { ...init, redirect: "manual", signal: abort.signal });
    return { status: response.status, headers: response.headers, body: new Uint8Array(await response.arrayBuffer()) };
  } catch (error) {
    if (!(error instanceof Error)) return new Error(String(error));
    return error.cause instanceof Error ? error.cause : error;
  } finally {
    clearTimeout(timer);
  }
}

/** Whether a failure proves that the node did not get the request. */
export function wasNotSent(error: Error & { code?: string; syscall?: string }): boolean {
  if (error instanceof AggregateError) return error.errors.every(wasNotSent);
  return (
    error.syscall === "connect" ||
    error.syscall === "getaddrinfo" ||
    /CONNECT_TIMEOUT|CERT|UNABLE_TO_VERIFY/.test(error.code ?? "")
  );
}
