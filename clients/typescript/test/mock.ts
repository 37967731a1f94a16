import { EventEmitter, once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { type ClientOptions, Coterie } from "coterie-client";

/** A mock node that ends with its test. Without `respond`, it is frozen. */
export async function mock(context: TestContext, respond?: RequestListener) {
  const server = createServer({ maxHeaderSize: 65_536 }, respond).listen(0, "127.0.0.1");
  server.prependListener("request", (_, response) => response.setHeader("coterie-cluster", "first"));
  context.after(() => server.close().closeAllConnections());
  await once(server, "listening");
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

const foreignResponses = new WeakSet<Response>();

/** The response of another program than a node. */
export function foreign(status: number): Response {
  const response = new Response("<html>", { status });
  foreignResponses.add(response);
  return response;
}

/** Makes it a node's response, unless it is `foreign`. */
export function named(response: Response): Response {
  const { headers } = response;
  if (!foreignResponses.has(response) && !headers.has("coterie-cluster")) headers.set("coterie-cluster", "first");
  return response;
}

export const problem = (status: number, code: string) =>
  Response.json({ type: `urn:coterie:problem:${code}` }, { status });

export const VISIT = { increment: { visits: 1 } };

export interface FakeRequest {
  method: string;
  url: URL;
  headers: Headers;
  body: string;
}

/** Nodes behind the option `fetch`. `respond` returns a body, a status, a response, or nothing to hold the request. */
export class FakeNodes extends EventEmitter {
  readonly requests: FakeRequest[] = [];
  /** The requests without a response that the client has not closed. Each emits "waiting". */
  waiting = 0;

  constructor(private readonly respond?: (request: FakeRequest) => string | number | Response | undefined) {
    super();
  }

  /** By default, no attempt times out. */
  client(options: ClientOptions = {}, nodes = 1): Coterie {
    const urls = Array.from({ length: nodes }, (_, index) => `http://127.0.0.1:${index + 1}`);
    return new Coterie(urls, { timeoutMs: 3_600_000, fetch: (url, init) => this.fetch(url, init), ...options });
  }

  private async fetch(url: string, { method = "", headers, body, signal }: RequestInit): Promise<Response> {
    const text = new TextDecoder().decode(body as Uint8Array);
    const request = { method, url: new URL(url), headers: new Headers(headers), body: text };
    this.requests.push(request);
    const response = this.respond?.(request);
    if (typeof response === "number") return named(new Response(null, { status: response }));
    if (response !== undefined) return named(typeof response === "string" ? new Response(response) : response);
    this.waiting++;
    signal?.addEventListener("abort", () => this.waiting--);
    setImmediate(() => this.emit("waiting"));
    return new Promise(() => {});
  }
}
