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

/** The stored values behind the results of reads and writes, for a write that replaces them. */
export const origins = new WeakMap<object, Sibling[]>();

export const CHARSET = /;\s*charset\s*=\s*"?([^;"\s]+)"?/i;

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
  const charset = charsetOf(sibling);
  if (/^utf-?8$/i.test(charset)) return text.encode(sibling.text);
  if (/^(us-ascii|iso-8859-1)$/i.test(charset)) return new Uint8Array(Buffer.from(sibling.text, "latin1"));
  throw new RangeError(`the charset ${charset} is not supported`);
}

const charsetOf = ({ contentType = "" }: Sibling) => CHARSET.exec(contentType)?.[1] ?? "utf-8";

/** Converts a value from the charset that its content type names. */
export function utf8Of(sibling: Sibling): Uint8Array {
  if (sibling.text !== undefined) return text.encode(sibling.text);
  const [body, charset] = [bytesOf(sibling), charsetOf(sibling)];
  return /^utf-?8$/i.test(charset) ? body : text.encode(decodeText(body, charset.toLowerCase()));
}

/** `TextDecoder` follows the web, where ASCII and Latin-1 mean windows-1252, and UTF-16 is always little-endian. */
function decodeText(body: Uint8Array, charset: string): string {
  const isAscii = /ascii|^ansi_x3/.test(charset);
  if (isAscii && body.some((byte) => byte > 127)) throw new TypeError(`it is not valid ${charset}`);
  if (isAscii || /^(iso[-_]?8859[-_]?1(:1987)?|l(atin)?1)$/.test(charset)) return Buffer.from(body).toString("latin1");
  const hasMark = charset === "utf-16";
  const label = hasMark && !(body[0] === 0xff && body[1] === 0xfe) ? "utf-16be" : charset;
  const decoder = new TextDecoder(label, { fatal: true, ignoreBOM: !hasMark });
  // Without `stream`, some versions of Node.js decode windows-1252 as Latin-1.
  return decoder.decode(body, { stream: true }) + decoder.decode();
}

/** Returns a name that an object of a valid JSON text has twice. `JSON.parse` keeps only its last value. */
export function duplicateField(source: string): string | undefined {
  const objects: Set<string>[] = [];
  let [start, end] = [0, 0];
  for (let at = 0; at < source.length; at++) {
    const character = source[at];
    if (character === '"') {
      start = at;
      for (at++; at < source.length && source[at] !== '"'; at++) if (source[at] === "\\") at++;
      end = at;
    } else if (character === ":") {
      const written = source.slice(start + 1, end);
      const name: string = written.includes("\\") ? JSON.parse(`"${written}"`) : written;
      if (objects.at(-1)?.has(name)) return name;
      objects.at(-1)?.add(name);
    } else if (character === "{") objects.push(new Set());
    else if (character === "}") objects.pop();
  }
  return undefined;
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
