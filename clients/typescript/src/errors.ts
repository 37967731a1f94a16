/** A failed request. If `mayHaveApplied` is true, the write may have taken effect, or may do so later. */
export class CoterieError extends Error {
  /** The fields of the node's problem document, such as a lock's `owner`. */
  readonly problem: Readonly<Record<string, unknown>> = {};

  constructor(
    readonly code: string,
    readonly detail: string,
    readonly status = 0,
    readonly mayHaveApplied = false,
    cause?: unknown,
  ) {
    super(`${code}: ${detail}`, cause === undefined ? {} : { cause });
    this.name = new.target.name;
  }
}

/** The nodes are unreachable, overloaded or without a quorum. */
export class UnavailableError extends CoterieError {}
/** The access token is missing or invalid, or lacks a role. */
export class AccessError extends CoterieError {}
/** The request conflicts with the key's type or limits. */
export class ConflictError extends CoterieError {}
/** A compare-and-set found another version. */
export class PreconditionFailedError extends CoterieError {}
/** A stored value cannot be decoded. */
export class DecodeError extends CoterieError {}

const BY_STATUS: Record<number, typeof CoterieError> = {
  401: AccessError,
  403: AccessError,
  409: ConflictError,
  412: PreconditionFailedError,
};

export const isTransient = (status: number) => [429, 502, 503, 504].includes(status);
export const isRetriable = (status: number) => isTransient(status) || status === 507;
/** Whether repeating the request is of no use. A partial write is already stored. */
export const isRejection = ({ code, status }: CoterieError) =>
  code === "partial" || code === "id-expired" || (status >= 300 && status < 500 && status !== 408 && status !== 429);
export const hasCode = (error: unknown, code: string): error is CoterieError =>
  error instanceof CoterieError && error.code === code;

const permanentErrors = new WeakSet<CoterieError>();

/** Marks nodes as unreachable because of a setting, so that no call waits for them. */
export function permanent(error: UnavailableError): UnavailableError {
  permanentErrors.add(error);
  return error;
}

export const isOutage = (error: unknown) => error instanceof UnavailableError && !permanentErrors.has(error);

export function problemFields(body: Uint8Array): Record<string, unknown> {
  try {
    return { ...JSON.parse(new TextDecoder().decode(body)) };
  } catch {
    return {};
  }
}

const codeOf = (fields: Record<string, unknown>) => /^urn:coterie:problem:(.+)/.exec(String(fields.type))?.[1];

export function isUnknownOutcome(status: number, fields: Record<string, unknown>): boolean {
  if (fields.outcome) return fields.outcome !== "not-applied";
  return status >= 500 && codeOf(fields) !== "not-ready" && codeOf(fields) !== "insufficient-storage";
}

export function problem(
  status: number,
  fields: Record<string, unknown>,
  isRead: boolean,
  earlierMayHaveApplied: boolean,
): CoterieError {
  const code = codeOf(fields) ?? `http-${status}`;
  // A node checks the request id before the precondition, so a 412 proves that no attempt took effect.
  const mayHaveApplied = !isRead && (isUnknownOutcome(status, fields) || (earlierMayHaveApplied && status !== 412));
  const kind = isTransient(status) ? UnavailableError : (BY_STATUS[status] ?? CoterieError);
  const detail = String(fields.detail ?? "the response is not a Coterie problem document");
  return Object.assign(new kind(code, detail, status, mayHaveApplied), { problem: fields });
}

/** The same failure for a call whose outcome differs from that of its last request. */
export function withOutcome(error: CoterieError, mayHaveApplied: boolean, detail = error.detail): CoterieError {
  const kind = error.constructor as typeof CoterieError;
  const copy = new kind(error.code, detail, error.status, mayHaveApplied, error.cause);
  return Object.assign(copy, { problem: error.problem });
}

/** Adds why a write was resent to the reason for its rejection. */
export const resentAfter = (error: CoterieError, earlierFailures?: string) =>
  earlierFailures && error.status && isRejection(error)
    ? withOutcome(error, error.mayHaveApplied, `${error.detail} (resent after ${earlierFailures})`)
    : error;

export const asUnknown = (error: CoterieError) => withOutcome(error, true);

export const partialWrite = () =>
  new CoterieError("partial", "the write was stored, but earlier values may remain", 204, true);
