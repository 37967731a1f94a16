// Speaks to the node that served the page, and knows what the caller may do.

const TOKEN = "coterie-token";
const PATIENCE_MILLIS = 15_000;
const ROLES = ["read", "write", "admin"];

/** A problem document of the API. */
export class Problem extends Error {
  /** @param {number} status @param {string} detail */
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }
}

/** @type {{name: string, roles: string[]}} */
export let caller = { name: "", roles: [] };

export const hasToken = () => sessionStorage.getItem(TOKEN) !== null;

/** Keeps a token until the tab is closed, or forgets it. @param {?string} token */
export function keepToken(token) {
  if (token === null) sessionStorage.removeItem(TOKEN);
  else sessionStorage.setItem(TOKEN, token);
}

export async function identify() {
  caller = await json("v1/caller");
}

/** Only greys out what the node would refuse anyway. @param {string} role */
export function may(role, bucket = "*") {
  return caller.roles.some((grant) => {
    const [has = "", pattern = "*"] = grant.split(":");
    const buckets = new RegExp(`^${pattern.replaceAll(".", "\\.").replace(/\*+/g, ".*")}$`);
    return ROLES.indexOf(has) >= ROLES.indexOf(role) && buckets.test(bucket);
  });
}

/**
 * Returns any answer. Paths are relative, so that the page also works below a proxy's prefix.
 * @param {string} path @param {{method?: string, headers?: Record<string, string>, body?: BodyInit}} request
 */
export async function send(path, request = {}) {
  const headers = new Headers(request.headers);
  // Proves the origin where a proxy has changed the Host header.
  headers.set("Coterie-Console", "1");
  if (hasToken()) headers.set("Authorization", `Bearer ${sessionStorage.getItem(TOKEN)}`);
  try {
    return await fetch(path, { ...request, headers, cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MILLIS) });
  } catch {
    throw new Problem(
      0,
      `This node is not responding.${request.method ? " The change may or may not have been made." : ""}`,
    );
  }
}

/** @param {Response} answer */
export async function problemOf(answer) {
  const document = await answer.json().catch(() => ({}));
  const outcome = document.outcome === "unknown" ? " The write may have taken effect." : "";
  return new Problem(answer.status, `${answer.status}: ${document.detail ?? answer.statusText}.${outcome}`);
}

/** Returns an answer that is no problem. @type {typeof send} */
export async function call(path, request) {
  const answer = await send(path, request);
  if (answer.status >= 400) throw await problemOf(answer);
  return answer;
}

/** @param {Parameters<typeof send>} request */
export const json = async (...request) => (await call(...request)).json();

/** Nodes of version 0.2.0 take the `+` of URLSearchParams literally. @param {Record<string, string>} parameters */
export const query = (parameters) =>
  Object.entries(parameters)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join("&");

/** Keys are written as listings have them: `%XX` stands for a byte. @param {string} key */
const escaped = (key) => encodeURIComponent(key).replace(/%25([0-9A-Fa-f]{2})/g, "%$1");

/** @param {import("./types.js").Bucket} bucket @param {string=} key */
export function pathOf(bucket, key) {
  const parts = [encodeURIComponent(bucket.name), ...(key === undefined ? [] : [escaped(key)])];
  const dots = parts.find((part) => /^(\.|%2e){1,2}$/i.test(part));
  if (dots) throw new Error(`A browser cannot request the name '${dots}'. Use the command line.`);
  return `v1/${bucket.strong ? "strong" : "kv"}/${parts.join("/")}`;
}

/** @param {string} bucket @param {string} key @returns {Promise<import("./types.js").PreferenceList>} */
export const preferenceList = (bucket, key, n = "") =>
  json(`v1/cluster/preference-list?${query({ bucket, ...(n && { n }) })}&key=${escaped(key)}`);
