import { isDate } from "node:util/types";
import { invalid, record, rejectUnknown } from "./arguments.js";
import type { HeaderFields } from "./http.js";
import type { CallOptions } from "./scope.js";

export interface Expiry {
  /** A time to live such as "30m", or "none", which overrides the bucket's `ttl`. */
  ttl?: string | undefined;
  expiresAt?: Date | undefined;
}

export interface WriteOptions extends Expiry, CallOptions {}

export function expiryFields(expiry: Expiry): { ttl?: string; expiresAt?: string } {
  const { ttl, expiresAt, ...unknown } = record(expiry);
  rejectUnknown(unknown);
  if (ttl !== undefined && typeof ttl !== "string") throw invalid("ttl", ttl, "a string such as '30m'");
  if (expiresAt && (!isDate(expiresAt) || Number.isNaN(+expiresAt))) throw invalid("expiresAt", expiresAt, "a Date");
  return { ttl, expiresAt: expiresAt ? expiresAt.toISOString() : undefined };
}

/** Separates a write's expiry headers from its other options. */
export function splitExpiry(options: WriteOptions): [HeaderFields, CallOptions] {
  const { ttl, expiresAt, ...call } = record(options);
  const time = expiryFields({ ttl, expiresAt }).expiresAt;
  return [{ ...(ttl !== undefined && { "coterie-ttl": ttl }), ...(time && { "coterie-expires": time }) }, call];
}

export function latestExpiry(values: { expiresAt?: string }[]): Date | undefined {
  const time = values.reduce(
    (max, { expiresAt }) => Math.max(max, expiresAt ? Date.parse(expiresAt) : Infinity),
    -Infinity,
  );
  return Number.isFinite(time) ? new Date(time) : undefined;
}
