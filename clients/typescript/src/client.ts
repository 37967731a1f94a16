import { Bucket, MapBucket, StrongBucket } from "./buckets.js";
import { rejectUnknown } from "./errors.js";
import type { Fetch } from "./http.js";
import { Node, NodeSelector } from "./nodes.js";
import { type HeaderFields, Transport } from "./transport.js";
import { type Codec, json } from "./values.js";

export interface ClientOptions {
  token?: string | undefined;
  /** The timeout of each attempt. The default is 10,000. */
  timeoutMs?: number;
  /** The default is 5. */
  attempts?: number;
  /** The limit on requests in flight. The default is 64. */
  maxConnections?: number;
  /** The region in which the client stays. The default is that of the first ready node. */
  region?: string | undefined;
  failOverToOtherRegions?: boolean;
  /** Replaces the platform's `fetch`, for example to present a client certificate. */
  fetch?: Fetch;
}

export type Replicas = number | "one" | "quorum" | "all";

/** The consistency of ordinary keys and maps. The defaults are the bucket's properties. */
export interface Options {
  n?: number;
  r?: Replicas;
  w?: Replicas;
  quorum?: "sloppy" | "strict" | "local";
  session?: boolean;
  /** If false, a write whose outcome is unknown fails instead of being sent again. */
  resend?: boolean;
}

const MAX_SETTING = 1_000_000_000;

function headersOf({ n, r, w, quorum, session, ...unknown }: Options): HeaderFields {
  rejectUnknown(unknown);
  const values = Object.entries({ N: n, R: r, W: w, Quorum: quorum, Consistency: session ? "session" : undefined });
  return Object.fromEntries(
    values.filter(([, value]) => value !== undefined).map(([name, value]) => [`Coterie-${name}`, `${value}`]),
  );
}

/** A client for the nodes at `urls`. Create one, and share it. It need not be closed. */
export class Coterie {
  private readonly transport: Transport;

  constructor(urls: string | readonly string[], options: ClientOptions = {}) {
    const {
      token,
      timeoutMs = 10_000,
      attempts = 5,
      maxConnections = 64,
      region,
      failOverToOtherRegions = false,
      fetch = globalThis.fetch,
      ...unknown
    } = options;
    rejectUnknown(unknown);
    for (const [name, value] of Object.entries({ timeoutMs, attempts, maxConnections })) {
      if (!Number.isInteger(value) || value < 1 || value > MAX_SETTING) {
        throw new RangeError(`${name} is ${value}, but must be an integer from 1 to ${MAX_SETTING}`);
      }
    }
    if (token && !/^[!-~]+$/.test(token.trim())) {
      throw new TypeError("the access token must consist of visible ASCII characters");
    }
    const nodes = [urls].flat().map((url) => {
      if (!/^https?:\/\/[^\s,?#@]+$/.test(url) || !URL.canParse(url)) {
        throw new TypeError(`the URL is '${url}', but must look like http://HOST:PORT or https://HOST:PORT`);
      }
      return new Node(url.replace(/\/$/, ""), fetch);
    });
    if (nodes.length === 0) throw new TypeError("at least one URL is required");
    const selector = new NodeSelector(nodes, region, failOverToOtherRegions, maxConnections);
    const headers: HeaderFields = token ? { Authorization: `Bearer ${token.trim()}` } : {};
    this.transport = new Transport(fetch, selector, headers, timeoutMs, attempts, maxConnections);
  }

  /** Ordinary keys. `merge` combines two siblings, with the same result in any order and when repeated. */
  bucket<T>(
    name: string,
    merge: (first: T, second: T) => T,
    { codec = json<T>(), resend = true, ...options }: Options & { codec?: Codec<T> } = {},
  ): Bucket<T> {
    if (typeof merge !== "function") throw new TypeError(`the bucket '${name}' needs a merge function`);
    return new Bucket(this.transport, name, headersOf(options), resend, codec, merge);
  }

  /** Maps, which need no merge function. */
  maps(name: string, { resend = true, ...options }: Options = {}): MapBucket {
    return new MapBucket(this.transport, name, headersOf(options), resend);
  }

  /** Strong keys, with compare-and-set. */
  strongBucket<T>(name: string, { codec = json<T>(), ...unknown }: { codec?: Codec<T> } = {}): StrongBucket<T> {
    rejectUnknown(unknown);
    return new StrongBucket(this.transport, name, {}, true, codec);
  }
}
