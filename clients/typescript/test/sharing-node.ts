import { once } from "node:events";
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import { buffer } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { type ClientOptions, Coterie, text } from "coterie-client";
import { mock } from "./mock.js";

export const MULTIPLEX = "application/vnd.coterie.multiplex";

export type Result = { index: number; status?: number; body?: string } & Record<string, unknown>;

export function frame(...results: Result[]): string {
  const line = results.map(({ body = "", ...fields }) => ({ status: 200, length: Buffer.byteLength(body), ...fields }));
  return `${JSON.stringify(line)}\n${results.map(({ body }) => body).join("")}`;
}

/** A request that a mock has received, shared or not. */
export class Received {
  readonly headers: IncomingHttpHeaders;
  readonly isShared: boolean;
  readonly entries: Record<string, string>[];
  readonly bodies: string;

  constructor(
    { method = "", url = "", headers }: IncomingMessage,
    body: string,
    readonly response: ServerResponse,
  ) {
    this.headers = headers;
    this.isShared = headers["content-type"] === MULTIPLEX;
    const lineEnd = this.isShared ? body.indexOf("\n") + 1 : 0;
    this.entries = this.isShared ? JSON.parse(body.slice(0, lineEnd)) : [{ method, path: url }];
    this.bodies = body.slice(lineEnd);
  }

  get keys(): string[] {
    return this.entries.map(({ path }) => path.replace(/.*\//, ""));
  }

  /** Sends a part of a shared response. */
  write(part: string | Uint8Array): ServerResponse {
    if (!this.response.headersSent) this.response.setHeader("content-type", MULTIPLEX);
    this.response.write(part);
    return this.response;
  }

  /** Each key's value is its name. */
  succeed(): void {
    if (this.isShared) this.write(frame(...this.keys.map((body, index) => ({ index, body })))).end();
    else this.response.end(this.keys[0]);
  }
}

export const receive = async (request: IncomingMessage, response: ServerResponse) =>
  new Received(request, (await buffer(request)).toString(), response);

/** A mock node, and a client with so many calls in flight that all further ones may share. */
export async function busyClient(context: TestContext, options: ClientOptions = {}, heldCalls = 4) {
  const received: Received[] = [];
  let taken = 0;
  const { server, url } = await mock(context, async (request, response) => {
    if (request.url?.endsWith("/held")) return;
    const each = await receive(request, response);
    received.push(each);
    node.respond?.(each);
    server.emit("received");
  });
  const client = new Coterie(url, { timeoutMs: 3_600_000, ...options });
  const end = new AbortController();
  context.after(() => end.abort());
  const held = () => client.send("GET", "/held", { signal: end.signal }).catch(() => {});
  for (let count = 0; count < heldCalls; count++) held();
  const node = {
    server,
    client,
    bucket: client.bucket("b", { codec: text }),
    received,
    respond: undefined as ((request: Received) => void) | undefined,
    async next(): Promise<Received> {
      while (taken === received.length) await once(server, "received");
      return received[taken++];
    },
    /** The keys of each request that the calls cause, such as "a+b c". */
    async requestsOf(calls: () => Promise<unknown>[]): Promise<string> {
      node.respond ??= (request) => request.succeed();
      const start = received.length;
      await Promise.all(calls());
      const requests = received.slice(start).map(({ keys }) => keys.join("+"));
      return requests.sort().join(" ");
    },
  };
  return node;
}
