// Numbers and members as people read them.
/** @import {Cluster, Verdict} from "./types.js" */
import { h } from "./dom.js";

const COLOURS = 8;
const NUMBER = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

/** @type {Record<Verdict, string>} */
export const VERDICTS = { safe: "Safe", unknown: "Unknown", degraded: "Degraded", "at-risk": "At risk" };

/** @param {number} value */
export const number = (value) => NUMBER.format(value);

/** @param {number} many @param {string} thing */
export const count = (many, thing, things = `${thing}s`) =>
  `${many.toLocaleString("en")} ${many === 1 ? thing : things}`;

/** @param {number} size */
export function bytes(size) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, size)) / 10));
  return `${number(size / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 120) return `${Math.max(0, Math.round(seconds))} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

/** @type {Record<string, string>} */
const PERMISSIONS = { read: "read", write: "read and write", admin: "administer" };

/** Who the caller is, and what its roles allow. @param {{name: string, roles: string[]}} caller */
export function access({ name, roles }) {
  const who = name === "anonymous" ? "Not signed in" : `Signed in as ${name}`;
  if (roles.includes("admin:*")) return `${who} · full access`;
  const permissions = roles.map((grant) => {
    const [role = "", pattern = "*"] = grant.split(":");
    return `${PERMISSIONS[role] ?? role} ${pattern === "*" ? "all buckets" : pattern}`;
  });
  return `${who} · may ${permissions.join(", ")}`;
}

/** Gives each name a colour, which it keeps while the page is open. */
function palette() {
  const given = new Map();
  return (/** @type {unknown} */ name) => {
    if (!given.has(name)) given.set(name, given.size % COLOURS);
    return `c${given.get(name)}`;
  };
}

export const colour = palette();
export const zoneColour = palette();

/** @param {string} id */
export const member = (id) => h("span", { class: `member ${colour(id)}` }, id, " ");

/** The most copies that a key can have. @param {Cluster} cluster */
export const mostCopies = (cluster) => Math.min(9, cluster.members.filter((one) => one.partitions > 0).length);

/** @param {number} last */
export const oneTo = (last) => Array.from({ length: last }, (_, index) => index + 1);
