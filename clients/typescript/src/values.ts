import { invalid } from "./arguments.js";
import { DecodeError } from "./errors.js";
import { findRounded, inexactIn, inexactNumbers, markParsed, noteInexact } from "./numbers.js";

/** Converts values to bytes and back. Whatever `decode` throws becomes a `DecodeError`. */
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

/** JSON values. `validate` may check each parsed value, and throw. */
export function json<T>(validate = (value: unknown) => value as T): Codec<T> {
  return {
    contentType: "application/json",
    encode(value) {
      const inexact = new Set<string[]>();
      const source = JSON.stringify(value, (_name, member) => {
        const numbers = inexactIn(member);
        if (numbers) inexact.add(numbers);
        return rejectLossy(member);
      });
      if (source === undefined) throw invalid("the value", value, "JSON");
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
}

/** A read may round a long decimal, but a write must not store the result. */
export function rejectRounded(body: Uint8Array, inexact: string[] = []): Uint8Array {
  const number = inexact.length > 0 && findRounded(Buffer.from(body).toString(), inexact);
  if (!number) return body;
  throw new DecodeError("undecodable", `the write would round ${number} to ${Number(number)}; use an exact codec`);
}

function rejectLossy(value: unknown): unknown {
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
