// A key is bytes. As in Python's file names, a byte that is not UTF-8 is a lone surrogate from U+DC80 to U+DCFF.
import { invalid, nonEmpty } from "./arguments.js";

/** A key or prefix as documents and query parameters have it. */
export function escapeKey(what: string, key: string): string {
  if (typeof key !== "string") throw invalid(what, key, "a string");
  return key.replace(/[%\p{Surrogate}]/gu, (character) => {
    if (!/[%\udc80-\udcff]/.test(character)) throw invalid(what, key, "valid Unicode");
    return `%${(character.charCodeAt(0) & 0xff).toString(16).toUpperCase()}`;
  });
}

const ESCAPED_CHARACTER = /%[CD].%[89AB].|%E.(?:%[89AB].){2}|%F.(?:%[89AB].){3}|%../g;

export function unescapeKey(key: string): string {
  return key.replace(ESCAPED_CHARACTER, (escaped) => {
    try {
      return decodeURIComponent(escaped);
    } catch {
      return escaped.replace(/%(..)/g, (_, hex) => String.fromCharCode(0xdc00 + Number.parseInt(hex, 16)));
    }
  });
}

/** A name or key as part of a path. */
export function segment(what: string, name: string): string {
  if (/^[\w-]+$/.test(nonEmpty(what, name))) return name;
  if (/^\.\.?$/.test(name)) return name.replaceAll(".", "%2E");
  return escapeKey(what, name).replace(/[^%]+/g, encodeURIComponent);
}

/** Returns one character for each byte of an escaped text. */
export function octets(escaped: string): string {
  if (!escaped.includes("%")) return escaped;
  return escaped.replace(/%(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
}

export function query(parameters: Record<string, string | number | boolean | undefined>): string {
  return Object.entries(parameters)
    .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${encodeURIComponent(value)}`))
    .join("&");
}
