// Formats numbers, roles and member names for display.
/** @import {Cluster, Verdict} from "./types.js" */
import { h } from "./dom.js";

export const COLOUR_COUNT = 8;
const NUMBER_FORMAT = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

/** @type {Record<Verdict, string>} */
export const VERDICT_LABELS = { safe: "Safe", unknown: "Unknown", degraded: "Degraded", "at-risk": "At risk" };

/** Puts n2 before n10. */
export const compareNames = new Intl.Collator("en", { numeric: true }).compare;

/** @template {string} K @template {Record<K, string>} T @param {T[]} items @param {K} name */
export const sortedBy = (items, name) => items.toSorted((item, other) => compareNames(item[name], other[name]));

/** @param {number} value */
export const formatNumber = (value) => NUMBER_FORMAT.format(value);

/** @param {number} count @param {string} singular */
export const formatCount = (count, singular, plural = `${singular}s`) =>
  `${count.toLocaleString("en")} ${count === 1 ? singular : plural}`;

/** @param {number} size */
export function formatBytes(size) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, size)) / 10));
  return `${formatNumber(size / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** @param {number} seconds */
export function formatDuration(seconds) {
  if (seconds < 120) return `${Math.max(0, Math.round(seconds))} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

/** @type {Record<string, string>} */
const PERMISSIONS = { read: "read", write: "read and write", admin: "administer", backup: "back up" };

/** @param {{name: string, roles: string[]}} caller */
export function describeAccess({ name, roles }) {
  const identity = name === "anonymous" ? "Not signed in" : `Signed in as ${name}`;
  if (roles.includes("admin:*")) return `${identity} · full access`;
  const permissions = roles.map((grant) => {
    const [role = "", pattern = "*"] = grant.split(":");
    return `${PERMISSIONS[role] ?? role} ${pattern === "*" ? "all buckets" : pattern}`;
  });
  return `${identity} · may ${permissions.join(", ")}`;
}

/** Returns a function that assigns each name a CSS colour class, which is stable until the page is reloaded. */
function createPalette() {
  const colourIndexes = new Map();
  return (/** @type {unknown} */ name) => {
    if (!colourIndexes.has(name)) colourIndexes.set(name, colourIndexes.size % COLOUR_COUNT);
    return `c${colourIndexes.get(name)}`;
  };
}

export const memberColour = createPalette();
export const zoneColour = createPalette();

/** @param {string} id */
export const memberLabel = (id) => h("span", { class: `member ${memberColour(id)}` }, id, " ");

/** @param {Cluster["members"][number]} member */
export function memberState({ state, reachable, health }) {
  const condition = reachable ? (health ?? "healthy") : "unreachable";
  return condition === "healthy" ? state : h("span", { class: "bad" }, `${state}, ${condition.replace("-", " ")}`);
}

/** @param {Cluster} cluster */
export const maxReplicaCount = (cluster) =>
  Math.min(9, cluster.members.filter((member) => member.partitions > 0).length);

/** @param {number} last */
export const rangeFromOne = (last) => Array.from({ length: last }, (_, index) => index + 1);
