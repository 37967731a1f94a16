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

/** A value, and the numbers that JavaScript has rounded in it. */
export interface Decoded<T> {
  value: T;
  inexact: string[];
}

const parsers = new WeakMap<object, (source: string) => Decoded<unknown>>();

/** If the codec decodes with `json()`, returns the function that does the same for a text. */
export const parserOf = <T>(codec: Codec<T>) =>
  parsers.get(codec.decode) as ((source: string) => Decoded<T>) | undefined;

export const encodeJson = (value: unknown) => encoder.encode(stringify(value));

/** JSON values. `validate` may check each parsed value, and throw. */
export function json<T>(validate = (value: unknown) => value as T): Codec<T> {
  const parse = (source: string): Decoded<T> => {
    const inexact = inexactNumbers(source);
    if (inexact.length === 0) return { value: validate(JSON.parse(source)), inexact };
    const integer = inexact.find((number) => /^-?\d+$/.test(number));
    if (integer) throw new RangeError(`${integer} exceeds 2^53`);
    return { value: validate(JSON.parse(source, (_name, member) => markParsed(member, inexact))), inexact };
  };
  const codec: Codec<T> = {
    contentType: "application/json",
    encode: encodeJson,
    decode(body) {
      const { value, inexact } = parse(text.decode(body));
      noteInexact(body, inexact);
      return value;
    },
  };
  jsonCodecs.add(codec);
  parsers.set(codec.decode, parse);
  return codec;
}

/** Like `JSON.stringify`, but throws if the text would not have the same value. */
export function stringify(value: unknown): string {
  if (isPlain(value, MAX_PLAIN_DEPTH)) return JSON.stringify(value);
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
  return rejectRounded(source, [...inexact].flat());
}

/** Ends the check of a circular value, which `JSON.stringify` then reports. */
const MAX_PLAIN_DEPTH = 64;

/** Whether a value needs no replacer function, which makes `JSON.stringify` several times slower. */
function isPlain(value: unknown, depth: number): boolean {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return true;
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== "object" || depth === 0 || inexactIn(value)) return false;
  if ("toJSON" in value) return value.toJSON === Date.prototype.toJSON && isDate(value) && !Number.isNaN(+value);
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) if (!isPlain(value[index], depth - 1)) return false;
    return true;
  }
  if ((Object.getPrototypeOf(value) ?? Object.prototype) !== Object.prototype || Symbol.toStringTag in value)
    return false;
  for (const name in value) {
    const field = (value as Record<string, unknown>)[name];
    if (field !== undefined && !isPlain(field, depth - 1)) return false;
  }
  return true;
}

/** A read may round a long decimal, but a write must not store the result. */
export function rejectRounded<B extends Uint8Array | string>(body: B, inexact: string[] = []): B {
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
