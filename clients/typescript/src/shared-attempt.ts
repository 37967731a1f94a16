import { AsyncResource } from "node:async_hooks";
import type { RequestEntry } from "./frames.js";
import type { Connector, Exchange, HeaderFields, Message, Reply } from "./http.js";

const MAX_BODY_BYTES = 16 << 10;
/** A context can be large. */
const MAX_DESCRIPTION_BYTES = 16 << 10;

const OF_GET = ["coterie-context"];
const OF_DELETE = [...OF_GET, "coterie-overwrite", "coterie-attempt"];
const OF_PUT = [...OF_DELETE, "content-type", "coterie-ttl", "coterie-expires"];
/** The headers that an entry of each method may have. */
const ENTRY_HEADERS: Record<string, string[]> = { GET: OF_GET, DELETE: OF_DELETE, PUT: OF_PUT };
/** The headers that would mean something else in the outer request, or that a node rejects there. */
const NOT_OUTER =
  /^(?:accept|range|expect|transfer-encoding|(?:if|content)-.*|coterie-(?:context|overwrite|attempt|ttl|expires|fence|request-id|explain))$/;
/** HTTP would trim or reject other values, so a call with one gets its usual result only alone. */
const PLAIN_VALUE = /^[!-~](?:[ -~]*[!-~])?$/;

/** One call's exchange with a node, from its wait for others until its result. */
export class SharedAttempt implements Exchange, RequestEntry {
  /** Instrumentation of `node:http` reads the caller's context, as from `AsyncLocalStorage`. */
  private readonly context = new AsyncResource("CoterieAttempt");
  /** The request that carries it, if any. */
  carrier: Exchange | undefined;
  isListening = true;

  private constructor(
    private readonly message: Message,
    private readonly ownHeaders: HeaderFields,
    readonly outerHeaders: HeaderFields,
    /** Equal for attempts with the same outer headers. */
    readonly group: string,
    readonly description: string,
    private readonly done: (result: Reply | Error) => void,
  ) {}

  /** Returns nothing if the message must be sent alone. */
  static of(message: Message, done: (result: Reply | Error) => void): SharedAttempt | undefined {
    const { method, target, headers = {}, body } = message;
    const allowed = ENTRY_HEADERS[method];
    if (!allowed || (body?.length ?? 0) > MAX_BODY_BYTES) return undefined;
    const own: HeaderFields = {};
    const outer: HeaderFields = {};
    let group = "";
    let description = `{"method":"${method}","path":${JSON.stringify(target)}`;
    for (const name of Object.keys(headers)) {
      const value = headers[name];
      if (typeof value !== "string" || !PLAIN_VALUE.test(value)) return undefined;
      if (allowed.includes(name)) {
        own[name] = value;
        description += `,"${name}":${JSON.stringify(value)}`;
      } else {
        if (NOT_OUTER.test(name)) return undefined;
        outer[name] = value;
        group += `${name}:${value}\n`;
      }
    }
    description += body ? `,"length":${body.length}}` : "}";
    if (description.length > MAX_DESCRIPTION_BYTES) return undefined;
    return new SharedAttempt(message, own, outer, group, description, done);
  }

  get isRead(): boolean {
    return this.message.method === "GET";
  }

  get body(): Uint8Array | undefined {
    return this.message.body;
  }

  /** Its part of a frame. */
  get bytes(): number {
    return this.description.length + 1 + (this.body?.length ?? 0);
  }

  wasSent(): boolean {
    return this.carrier?.wasSent() ?? false;
  }

  abort(): void {
    if (!this.isListening) return;
    this.isListening = false;
    this.carrier?.abort();
  }

  finish(result: Reply | Error): void {
    if (!this.isListening) return;
    this.isListening = false;
    this.done(result);
  }

  /** Sends the plain request. No earlier carrier may have applied it. */
  sendAlone(connect: Connector): void {
    if (!this.isListening) return;
    const { method, target, body } = this.message;
    const message = { method, target, headers: { ...this.outerHeaders, ...this.ownHeaders }, body };
    this.carrier = undefined;
    try {
      this.carrier = this.context.runInAsyncScope(() => connect(message, (result) => this.finish(result)));
    } catch (error) {
      this.finish(error as Error);
    }
  }
}
