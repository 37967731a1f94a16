import { inspect } from "node:util";

const MAX_SETTING = 1_000_000_000;

export function invalid(what: string, value: unknown, expected: string): TypeError {
  const shown = inspect(value, { depth: 0, breakLength: Infinity, maxStringLength: 200, maxArrayLength: 5 });
  return new TypeError(`${what} is ${shown}, but must be ${expected}`);
}

/** Excludes arrays, dates, signals and promises, which would pass for an object without fields. */
export function record<T>(value: T, what = "the options argument"): T {
  if (Object.prototype.toString.call(value) !== "[object Object]") throw invalid(what, value, "a plain object");
  return value;
}

/** Rejects a misspelt option, which would otherwise weaken a guarantee unnoticed. */
export function rejectUnknown(options: object, kind = "option"): void {
  const [name] = Object.keys(options);
  if (name !== undefined) throw new TypeError(`the ${kind} '${name}' is unknown`);
}

/** An id that is undefined usually stands for one that the caller's own request lacks, so it must not mean "none". */
export function requireDefined<T extends object>(options: T, ...names: (keyof T & string)[]): T {
  const name = names.find((each) => each in record(options) && (options[each] ?? undefined) === undefined);
  if (name) throw invalid(name, options[name], "text, or be left out");
  return options;
}

export function requireFunction(what: string, value: unknown): void {
  if (typeof value !== "function") throw invalid(what, value, "a function");
}

export function requireIntegers(settings: Record<string, number>, min = 1): void {
  for (const [name, value] of Object.entries(settings)) {
    if (!Number.isInteger(value) || value < min || value > MAX_SETTING) {
      throw new RangeError(invalid(name, value, `an integer from ${min} to ${MAX_SETTING}`).message);
    }
  }
}

export function nonEmpty(what: string, value: string): string {
  if (typeof value !== "string" || !value) throw invalid(what, value, "a non-empty string");
  return value;
}
