import { randomUUID } from "node:crypto";
import { inspect } from "node:util";
import { isDate } from "node:util/types";
import { invalid } from "./arguments.js";
import { DecodeError } from "./errors.js";
import { findRounded, inexactIn, inexactNumbers, markParsed, noteInexact } from "./numbers.js";

/**
 * Converts values to bytes and back. Whatever `decode` throws becomes a `DecodeError`. `json()` and `text` read text in
 * its stored charset. With them and `bytes`, a write that replaces a read keeps the stored content type. Your own codec
 * gets the stored bytes, and always writes its own content type.
 */
export interface Codec<T> {
  contentType: string;
  encode(value: T): Uint8Array;
  decode(body: Uint8Array): T;
}

export const bytes: Codec<Uint8Array> = {
  contentType: "application/octet-stream",
  encode(value) {
    if (!ArrayBuffer.isView(value)) throw invalid("the value", value, "a Uint8Array");
    // A copy, so that every attempt sends the same value.
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
  },
  decode: (body) => body,
};

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export const text: Codec<string> = {
  contentType: "text/plain; charset=utf-8",
  encode(value) {
    if (typeof value !== "string" || /\p{Surrogate}/u.test(value))
      throw invalid("the value", value, "valid Unicode text");
    return encoder.encode(value);
  },
  decode: (body) => decoder.decode(body),
};

/** Stands for -0, which `JSON.stringify` would write as 0. */
const NEGATIVE_ZERO = randomUUID();

const jsonCodecs = new WeakSet<object>();

export const isJson = (codec: object) => jsonCodecs.has(codec);

/** JSON values. `validate` may check each parsed value, and throw. */
export function json<T>(validate = (value: unknown) => value as T): Codec<T> {
  const codec: Codec<T> = {
    contentType: "application/json",
    encode(value) {
      const inexact = new Set<string[]>();
      let hasNegativeZero = false;
      let source = JSON.stringify(value, function (name, member) {
        const numbers = inexactIn(member);
        if (numbers) inexact.add(numbers);
        rejectLossy(this, name, member);
        if (!Object.is(member, -0)) return member;
        hasNegativeZero = true;
        return NEGATIVE_ZERO;
      });
      if (source === undefined) throw invalid("the value", value, "JSON");
      if (hasNegativeZero) source = source.replaceAll(`"${NEGATIVE_ZERO}"`, "-0");
      return rejectRounded(encoder.encode(source), [...inexact].flat());
    },
    decode(body) {
      const source = text.decode(body);
      const inexact = inexactNumbers(source);
      if (inexact.length === 0) return validate(JSON.parse(source));
      const integer = inexact.find((number) => /^-?\d+$/.test(number));
      if (integer) throw new RangeError(`${integer} exceeds 2^53`);
      noteInexact(body, inexact);
      return validate(JSON.parse(source, (_name, member) => markParsed(member, inexact)));
    },
  };
  jsonCodecs.add(codec);
  return codec;
}

/** A read may round a long decimal, but a write must not store the result. */
export function rejectRounded(body: Uint8Array, inexact: string[] = []): Uint8Array {
  const number = inexact.length > 0 && findRounded(Buffer.from(body).toString(), inexact);
  if (!number) return body;
  throw new DecodeError("undecodable", `the write would round ${number} to ${Number(number)}; use an exact codec`);
}

/** `member` is the result of the value's `toJSON`, if it has one. */
function rejectLossy(holder: Record<string, unknown>, name: string, member: unknown): void {
  if (isRepresentable(holder, name, member)) return;
  const shown = inspect(holder[name], { depth: 0, breakLength: Infinity, maxArrayLength: 5 });
  throw new TypeError(`JSON cannot represent ${shown}${name && ` in '${name}'`}`);
}

function isRepresentable(holder: Record<string, unknown>, name: string, member: unknown): boolean {
  switch (typeof member) {
    case "number":
      return Number.isFinite(member);
    case "symbol":
      return false;
    case "undefined":
    case "function":
      // An object omits it, but an array would have null.
      return !Array.isArray(holder);
    case "object":
      // The `toJSON` of an invalid date returns null, and that of a buffer an object.
      if (member === null) return !isDate(holder[name]);
      if (Array.isArray(member)) return true;
      return Object.prototype.toString.call(member) === "[object Object]" && !ArrayBuffer.isView(holder[name]);
    default:
      return true;
  }
}
