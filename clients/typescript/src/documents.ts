// The API's JSON documents, and the exact bytes of the values in them.
import { JSON_TOKEN } from "./numbers.js";
import { text } from "./values.js";

/** A stored value: the body of a response, or one of the three forms in a document. */
export interface Sibling {
  body?: Uint8Array;
  /** The unparsed text. */
  json?: string;
  text?: string;
  base64?: string;
  contentType?: string;
  expiresAt?: string;
  deleted?: boolean;
  plain?: boolean;
}

/** An ordinary key with its siblings, or a strong key with its value. */
export interface Entry extends Sibling {
  bucket?: string;
  key: string;
  context?: string;
  version?: string;
  siblings?: Sibling[];
}

/** Leaves the selected members unparsed, because parsing and encoding them again could change their numbers. */
export function parseDocument<T>(
  source: string,
  isRaw = (token: string, _depth: number): boolean => token === '"json":',
): T {
  let quoted = "";
  let start = 0;
  let depth = 0;
  let rawDepth = 0;
  for (const { 0: token, index } of source.matchAll(JSON_TOKEN)) {
    if (!rawDepth && token.endsWith(":") && isRaw(token, depth)) {
      quoted += source.slice(start, index + token.length);
      [start, rawDepth] = [index + token.length, depth];
    } else if (depth === rawDepth && ",}".includes(token)) {
      quoted += JSON.stringify(source.slice(start, index));
      [start, rawDepth] = [index, 0];
    }
    if ("[{".includes(token)) depth++;
    else if ("]}".includes(token)) depth--;
  }
  return JSON.parse(quoted + source.slice(start));
}

/** Only concurrent deletes are left out. */
export function siblingsOf(entry: Entry): Sibling[] {
  return (entry.siblings ?? (entry.version ? [entry] : [])).filter((sibling) => !sibling.deleted);
}

export function bytesOf(sibling: Sibling): Uint8Array {
  if (sibling.body) return sibling.body;
  if (sibling.json !== undefined) return text.encode(sibling.json);
  if (sibling.base64 !== undefined) return new Uint8Array(Buffer.from(sibling.base64, "base64"));
  if (sibling.text === undefined) throw new SyntaxError("the document has no value");
  const charset = /;\s*charset\s*=\s*"?([^;"\s]+)/i.exec(sibling.contentType ?? "")?.[1] ?? "utf-8";
  if (/^utf-?8$/i.test(charset)) return text.encode(sibling.text);
  if (/^(us-ascii|iso-8859-1)$/i.test(charset)) return new Uint8Array(Buffer.from(sibling.text, "latin1"));
  throw new RangeError(`the charset ${charset} is not supported`);
}

/** Makes a failure wait for the access to its field, so that the rest of a page or map stays readable. */
export function failOnAccess<T extends object>(holder: T, field: string, error: unknown): T {
  return Object.defineProperty(holder, field, {
    enumerable: true,
    get() {
      throw error;
    },
  });
}
