// Sends API requests to the node that served the page, and tracks the caller's token and roles.

const TOKEN_STORAGE_KEY = "coterie-token";
const TIMEOUT_MILLIS = 15_000;
const ROLES = ["read", "write", "admin"];

/** A failed API request. The status is the HTTP status, or 0 if the node did not respond. */
export class Problem extends Error {
  /**
   * @param {number} status @param {string} detail
   * @param {{replicas?: Record<string, string>, option?: string}} fields the state of each replica if a quorum was not
   *   met, and the option that would override a rejection
   */
  constructor(status, detail, { replicas = {}, option } = {}) {
    super(detail);
    this.status = status;
    this.replicas = replicas;
    this.option = option;
  }
}

/** @type {{name: string, roles: string[]}} */
export let caller = { name: "", roles: [] };

export const hasToken = () => sessionStorage.getItem(TOKEN_STORAGE_KEY) !== null;

/** Stores a token until the tab is closed; null removes the stored token. @param {?string} token */
export function storeToken(token) {
  if (token === null) sessionStorage.removeItem(TOKEN_STORAGE_KEY);
  else sessionStorage.setItem(TOKEN_STORAGE_KEY, token);
}

export async function loadCaller() {
  caller = await fetchJson("v1/caller");
}

/** Used only to disable or hide controls; the node itself enforces roles. @param {string} role */
export function hasRole(role, bucket = "*") {
  return caller.roles.some((grant) => {
    const [grantedRole = "", pattern = "*"] = grant.split(":");
    const bucketRegex = new RegExp(`^${pattern.replaceAll(".", "\\.").replace(/\*+/g, ".*")}$`);
    return ROLES.indexOf(grantedRole) >= ROLES.indexOf(role) && bucketRegex.test(bucket);
  });
}

/**
 * Returns the response, whatever its status. Paths are relative, so that the page also works under a proxy's prefix.
 * @param {string} path @param {{method?: string, headers?: Record<string, string>, body?: BodyInit}} request
 */
export async function send(path, request = {}) {
  for (const [name, value] of Object.entries(request.headers ?? {})) {
    const [character] = /[^\t -\xff]/u.exec(value) ?? [];
    if (character) throw new Error(`${name} cannot contain '${character}', so nothing was sent.`);
  }
  const headers = new Headers(request.headers);
  // Proves that the request is same-origin, even if a proxy has changed the Host header.
  headers.set("Coterie-Console", "1");
  if (hasToken()) headers.set("Authorization", `Bearer ${sessionStorage.getItem(TOKEN_STORAGE_KEY)}`);
  try {
    return await fetch(path, { ...request, headers, cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MILLIS) });
  } catch {
    throw new Problem(
      0,
      `This node is not responding.${request.method ? " The change may or may not have been made." : ""}`,
    );
  }
}

/** For an error that has no message of its own, such as a proxy's. @param {Response} response */
export const describeStatus = ({ status }) => `The request has failed with the HTTP status ${status}`;

/** @param {Response} response */
export async function parseProblem(response) {
  const body = await response.json().catch(() => ({}));
  const outcome = body.outcome === "unknown" ? " The write may have taken effect." : "";
  return new Problem(response.status, `${body.detail ?? describeStatus(response)}.${outcome}`, body);
}

/** Like `send`, but throws a Problem if the status is 400 or higher. @type {typeof send} */
export async function sendChecked(path, request) {
  const response = await send(path, request);
  if (response.status >= 400) throw await parseProblem(response);
  return response;
}

/** @param {Parameters<typeof send>} request */
export const fetchJson = async (...request) => (await sendChecked(...request)).json();

/** @param {Record<string, string>} parameters */
export const queryString = (parameters) => new URLSearchParams(parameters).toString();

/**
 * Returns the key that consists of exactly this text. The console keeps keys as listings give them, where `%XX` stands
 * for `%` or for a byte that is not UTF-8.
 * @param {string} text
 */
export const literalKey = (text) => text.replaceAll("%", "%25");

/** @param {string} key as in a listing */
const encodeKey = (key) => encodeURIComponent(key).replace(/%25([0-9A-Fa-f]{2})/g, "%$1");

/** @param {import("./types.js").Bucket} bucket @param {string=} key */
export function pathOf(bucket, key) {
  const segments = [encodeURIComponent(bucket.name), ...(key === undefined ? [] : [encodeKey(key)])];
  const dotSegment = segments.find((segment) => /^(\.|%2e){1,2}$/i.test(segment));
  if (dotSegment) throw new Error(`A browser cannot request the name '${dotSegment}'. Use the command line.`);
  return `v1/${bucket.strong ? "strong" : "kv"}/${segments.join("/")}`;
}

/** @param {string} bucket */
export const propertiesPath = (bucket) => `v1/buckets/${encodeURIComponent(bucket)}`;

/** @param {string} bucket @param {string} key @returns {Promise<import("./types.js").PreferenceList>} */
export const fetchPreferenceList = (bucket, key, n = "", region = "") =>
  fetchJson(
    `v1/cluster/preference-list?${queryString({ bucket, ...(n && { n }), ...(region && { region }) })}&key=${encodeKey(key)}`,
  );
