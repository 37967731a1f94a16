import type { Reply } from "./http.js";

/** Converts values to bytes and back. Whatever `decode` throws becomes a `DecodeError`. */
export interface Codec<T> {
  contentType: string;
  encode(value: T): Uint8Array;
  decode(body: Uint8Array): T;
}

export const bytes: Codec<Uint8Array> = {
  contentType: "application/octet-stream",
  // A copy, so that every attempt sends the same value.
  encode: (value) => Uint8Array.prototype.slice.call(value),
  decode: (body) => body,
};

export const text: Codec<string> = {
  contentType: "text/plain; charset=utf-8",
  encode: (value) => new TextEncoder().encode(value),
  decode: (body) => new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(body),
};

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*":?|[[\]{},]|\d[\d.eE+-]*/g;
const MAP_TYPE = "application/vnd.coterie.map+json";

/** JSON values. `validate` may check each parsed value, and throw. */
export function json<T>(validate = (value: unknown) => value as T): Codec<T> {
  return {
    contentType: "application/json",
    encode: (value) => text.encode(JSON.stringify(value, rejectLossy)),
    decode(body) {
      const source = text.decode(body);
      const value: unknown = JSON.parse(source);
      // An update would store the rounded number.
      for (const [token] of /\d{16}/.test(source) ? source.matchAll(JSON_TOKEN) : []) {
        if (/^\d+$/.test(token) && String(Number(token)) !== token) throw new RangeError(`${token} exceeds 2^53`);
      }
      return validate(value);
    },
  };
}

function rejectLossy(_name: string, value: unknown): unknown {
  if (
    value instanceof Set ||
    value instanceof Map ||
    value instanceof Promise ||
    (typeof value === "number" && !Number.isFinite(value))
  ) {
    throw new TypeError(`JSON cannot represent ${value}`);
  }
  return value;
}

export interface Sibling {
  body: Uint8Array;
  isMap: boolean;
  expiresAt?: string | null;
}

/** The values of a read. Only concurrent deletes are left out. */
export function* siblings({ status, headers, body }: Reply): Generator<Sibling> {
  if (status === 404) return;
  if (status !== 300) {
    yield { body, isMap: headers.get("Content-Type") === MAP_TYPE, expiresAt: headers.get("Coterie-Expires") };
    return;
  }
  const document = text.decode(body);
  const embedded = embeddedJson(document);
  for (const entry of JSON.parse(document).siblings) {
    if (entry.deleted) continue;
    let value: Uint8Array;
    if ("json" in entry) value = text.encode(embedded.next().value);
    else if ("text" in entry) value = encodeText(entry.text, entry.contentType);
    else value = latin1(atob(entry.base64));
    yield { body: value, isMap: entry.contentType === MAP_TYPE && !entry.plain, expiresAt: entry.expiresAt };
  }
}

const latin1 = (value: string) => Uint8Array.from(value, (character) => character.charCodeAt(0));

function encodeText(value: string, contentType: string): Uint8Array {
  const charset = /;\s*charset\s*=\s*"?([^;"\s]+)/i.exec(contentType)?.[1] ?? "utf-8";
  if (/^utf-?8$/i.test(charset)) return text.encode(value);
  if (/^(us-ascii|iso-8859-1)$/i.test(charset)) return latin1(value);
  throw new RangeError(`the charset ${charset} is not supported`);
}

/** The text of each sibling's `json` field. Parsing and encoding it again could change its numbers. */
function* embeddedJson(document: string): Generator<string, never> {
  let depth = 0;
  let start = 0;
  for (const { 0: token, index } of document.matchAll(JSON_TOKEN)) {
    if (depth === 3 && token === '"json":') start = index + token.length;
    else if (depth === 3 && start && ",}".includes(token)) {
      yield document.slice(start, index);
      start = 0;
    }
    if ("[{".includes(token)) depth++;
    else if ("]}".includes(token)) depth--;
  }
  throw new SyntaxError("the object document is malformed");
}
