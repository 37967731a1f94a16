// The API's JSON documents, and the exact bytes of the values in them.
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

const [QUOTE, BACKSLASH, COLON, COMMA] = [0x22, 0x5c, 0x3a, 0x2c];
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];
const JSON_NAME = text.encode('"json"');

/** Leaves each `json` field unparsed, because parsing and encoding it again could change its numbers. */
export function parseDocument<T>(body: Uint8Array): T {
  const isJsonField = (start: number) => JSON_NAME.every((byte, index) => body[start + index] === byte);
  const [document, values] = parseOutline<T>(body, isJsonField);
  if (values.length > 0) restoreJsonFields(document, values);
  return document;
}

function restoreJsonFields(part: unknown, values: string[]): void {
  if (typeof part !== "object" || !part) return;
  if ("json" in part) part.json = values[part.json as number];
  for (const child of Object.values(part)) restoreJsonFields(child, values);
}

/**
 * Parses a document without the values of the selected fields. Each of those fields gets an index into the list of
 * their texts. Each text is decoded by itself, because a slice of a string would keep the whole document in memory.
 */
export function parseOutline<T>(
  body: Uint8Array,
  isSelected: (nameStart: number, depth: number) => boolean,
): [T, string[]] {
  const values: string[] = [];
  let outline = "";
  let copied = 0;
  let depth = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at];
    if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
    else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) depth--;
    else if (byte === QUOTE) {
      const nameStart = at;
      at = closingQuote(body, at);
      if (body[at + 1] !== COLON || !isSelected(nameStart, depth)) continue;
      const start = at + 2;
      outline += text.decode(body.subarray(copied, start)) + values.length;
      copied = valueEnd(body, start);
      values.push(text.decode(body.subarray(start, copied)));
      at = copied - 1;
    }
  }
  return [JSON.parse(outline + text.decode(body.subarray(copied))), values];
}

function closingQuote(body: Uint8Array, opening: number): number {
  let at = opening + 1;
  while (at < body.length && body[at] !== QUOTE) at += body[at] === BACKSLASH ? 2 : 1;
  return at;
}

/** The position of the comma or brace that follows a field's value. */
function valueEnd(body: Uint8Array, start: number): number {
  let depth = 0;
  for (let at = start; at < body.length; at++) {
    const byte = body[at];
    if (byte === QUOTE) at = closingQuote(body, at);
    else if (depth === 0 && (byte === COMMA || byte === CLOSE_OBJECT)) return at;
    else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
    else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) depth--;
  }
  return body.length;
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
