import { invalid, record, rejectUnknown, requireIntegers } from "./arguments.js";
import { ATTEMPT } from "./attempts.js";
import { Deadline } from "./deadline.js";
import { parseDocument } from "./documents.js";
import { CoterieError, hasCode } from "./errors.js";
import type { HeaderFields, Reply } from "./http.js";
import type { Request, Transport } from "./transport.js";
import { json, text } from "./values.js";

/** What every call takes in its last argument. */
export interface CallOptions {
  /** Ends the call with the code `cancelled`, or with `timeout` if it comes from `AbortSignal.timeout`. */
  signal?: AbortSignal | undefined;
  /** Bounds the whole call or iteration, with all its attempts and pauses. */
  timeoutMs?: number | undefined;
  headers?: Record<string, string> | undefined;
}

const MAX_CONFLICTS = 64;

export function headerFields(headers: HeaderFields = {}): HeaderFields {
  return Object.fromEntries(
    Object.entries(record(headers, "headers")).map(([name, value]) => {
      if (typeof value !== "string") throw invalid(`the header '${name}'`, value, "a string");
      return [name.toLowerCase(), value];
    }),
  );
}

/** The caller's headers for several requests. With a shared attempt id, one write would cancel another. */
export function defaultHeaders(headers?: HeaderFields): HeaderFields {
  const { [ATTEMPT]: _, ...others } = headerFields(headers);
  return others;
}

export function jsonRequest(method: string, target: string, document: unknown): Request {
  return { method, target, headers: { "content-type": "application/json" }, body: json().encode(document) };
}

/** The settings that a client, a bucket or one call gives to its requests. */
export class Scope {
  constructor(
    readonly transport: Transport,
    readonly headers: HeaderFields = {},
    readonly deadline = new Deadline(),
  ) {}

  with(headers: HeaderFields): Scope {
    return new Scope(this.transport, { ...this.headers, ...headers }, this.deadline);
  }

  without(header: string): Scope {
    const { [header]: _, ...headers } = this.headers;
    return new Scope(this.transport, headers, this.deadline);
  }

  /** Starts a call's clock, and rejects unknown options. */
  begin(options: CallOptions | undefined): Scope {
    if (options === undefined) return this;
    const { signal, timeoutMs, headers, ...unknown } = record(options);
    rejectUnknown(unknown);
    if (timeoutMs !== undefined) requireIntegers({ timeoutMs }, 0);
    if (signal !== undefined && typeof signal?.aborted !== "boolean") throw invalid("signal", signal, "an AbortSignal");
    return new Scope(this.transport, { ...this.headers, ...defaultHeaders(headers) }, new Deadline(timeoutMs, signal));
  }

  send(request: Request): Promise<Reply> {
    return this.transport.send(request, this.headers, this.deadline);
  }

  /** The required field tells the node's document from a proxy's page. */
  async json<T>(request: Request, required: keyof T & string): Promise<T> {
    const { status, body } = await this.send(request);
    try {
      const document = parseDocument<T>(text.decode(body));
      if (document[required] === undefined) throw new SyntaxError(`it has no '${required}'`);
      return document;
    } catch (cause) {
      const isWrite = request.method !== "GET" && !request.isRead;
      throw new CoterieError(
        `http-${status}`,
        `the response is not a Coterie document: ${cause}`,
        status,
        isWrite,
        cause,
      );
    }
  }

  /** Repeats `prepare` and the conditional write that it returns, until the condition holds. */
  async retryConflicts<T>(prepare: () => Promise<() => Promise<T>>): Promise<T> {
    for (let conflicts = 0; ; conflicts++) {
      const write = await prepare();
      try {
        return await write();
      } catch (error) {
        if (conflicts === MAX_CONFLICTS || !hasCode(error, "precondition-failed")) throw error;
      }
      await this.deadline.sleep(Math.random() * (8 << Math.min(conflicts, 7)));
    }
  }
}
