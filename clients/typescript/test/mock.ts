import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";

/** A mock node that ends with its test. Without `respond`, it is frozen. */
export async function mock(context: TestContext, respond?: RequestListener) {
  const server = createServer(respond).listen(0, "127.0.0.1");
  context.after(() => server.close().closeAllConnections());
  await once(server, "listening");
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

export const VISIT = { increment: { visits: 1 } };
