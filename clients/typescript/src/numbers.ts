/** Strings, member names, punctuation and numbers. */
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*":?|[[\]{},]|-?\d[\d.eE+-]*/g;

/** The significant digits and the exponent, which are equal for 1.50 and 15e-1. */
function normalize(number: string): string {
  const [, whole = "", fraction = "", exponent = 0] = /(\d+)\.?(\d*)(?:e(.+))?/i.exec(number) ?? [];
  const digits = /[1-9](?:\d*[1-9])?/.exec(whole + fraction);
  return digits ? `${digits[0]}e${Number(exponent) + whole.length - digits.index}` : "0";
}

/** Enough to identify any double. A longer decimal has more precision, and matches a double only by chance. */
const DOUBLE_DIGITS = 17;

/** Whether the text is how some program prints its double, as 19.989999999999998 is for 19.99. */
function isRendering(token: string): boolean {
  const [value, stored] = [Number(token), normalize(token)];
  if (stored === normalize(String(value))) return true;
  const digits = stored.indexOf("e");
  // Other programs read an integer exactly, so all of its digits must stay.
  if (digits > DOUBLE_DIGITS || !/[.e]/i.test(token)) return false;
  // JavaScript rounds a tie up, but C may round it down.
  return (
    normalize(value.toPrecision(digits)) === stored || normalize(value.toPrecision(100)) === stored.replace("e", "5e")
  );
}

/** V8 skips through a text several times faster if the 16 digits are spelled out instead of counted. */
const MAY_BE_INEXACT = new RegExp(`${"[\\d.]".repeat(16)}|\\d[eE][+-]?\\d{3}`);

/** The numbers of a JSON text whose value changes if JavaScript parses and writes them. */
export function inexactNumbers(source: string): string[] {
  if (!MAY_BE_INEXACT.test(source)) return [];
  return (source.match(JSON_TOKEN) ?? []).filter((token) => /^[-\d]/.test(token) && !isRendering(token));
}

/** The inexact numbers behind the bodies, values and results of reads. */
const origins = new WeakMap<object, string[]>();

export function noteInexact(holder: unknown, numbers: string[]): void {
  if (numbers.length > 0 && typeof holder === "object" && holder) origins.set(holder, numbers);
}

/** Unlike an entry in `origins`, this property survives `{ ...value }`. JSON and `Object.keys` ignore it. */
const INEXACT = Symbol("inexact numbers");

export function markParsed(value: unknown, numbers: string[]): unknown {
  return typeof value === "object" && value ? Object.assign(value, { [INEXACT]: numbers }) : value;
}

export const inexactIn = (holder: unknown) =>
  origins.get(holder as object) ?? (holder as { [INEXACT]?: string[] } | null)?.[INEXACT];

/** Returns one of `numbers` that a JSON text has only in its rounded form. */
export function findRounded(source: string, numbers: string[]): string | undefined {
  const tokens = new Set(source.match(JSON_TOKEN));
  return numbers.find((number) => !tokens.has(number) && tokens.has(String(Number(number))));
}
