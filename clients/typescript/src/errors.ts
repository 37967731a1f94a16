/** A failed request. If `mayHaveApplied` is true, the write may have taken effect, or may do so later. */
export class CoterieError extends Error {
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
export const hasCode = (error: unknown, code: string) => error instanceof CoterieError && error.code === code;

export function problem(
  status: number,
  body: Uint8Array,
  isRead: boolean,
  earlierMayHaveApplied: boolean,
): CoterieError {
  let fields: { type?: string; detail?: string; outcome?: string };
  try {
    fields = { ...JSON.parse(new TextDecoder().decode(body)) };
  } catch {
    fields = {};
  }
  const code = /^urn:coterie:problem:(.+)/.exec(fields.type ?? "")?.[1] ?? `http-${status}`;
  const isUnknown = fields.outcome
    ? fields.outcome !== "not-applied"
    : status >= 500 && code !== "not-ready" && code !== "insufficient-storage";
  // A node checks the request id before the precondition, so a 412 proves that no attempt took effect.
  const mayHaveApplied = !isRead && (isUnknown || (earlierMayHaveApplied && status !== 412));
  const kind = isTransient(status) ? UnavailableError : (BY_STATUS[status] ?? CoterieError);
  return new kind(code, fields.detail ?? "the response is not a Coterie problem document", status, mayHaveApplied);
}

/** Rejects a misspelt option, which would otherwise weaken a guarantee unnoticed. */
export function rejectUnknown(options: object): void {
  const [name] = Object.keys(options);
  if (name !== undefined) throw new TypeError(`the option '${name}' is unknown`);
}
