// The keys of one bucket with one prefix, loaded page by page.
/** @import {Bucket} from "./types.js" @import {KeyState} from "./values.js" */
import { fetchJson, hasRole, literalKey, pathOf, queryString } from "./api.js";
import { h, note, runTask, show, table, tableRow } from "./dom.js";
import { readKey } from "./values.js";
import { formatBytes, formatCount, formatKey, formatName, compareNames } from "./words.js";

const KEYS_PER_PAGE = 25;
const CONCURRENT_READS = 4;
const HEADERS = ["Key", "Size", "Last modified"];

/** @typedef {{partial?: boolean, missingRegions?: string[], missingReplicas?: string[]}} Coverage */

/** Returns why a page may have missed keys, or an empty string. @param {Coverage} page */
function describeGap({ partial, missingRegions, missingReplicas }) {
  if (missingRegions) return missingRegions.map((name) => `the region ${name} is unreachable`).join(" and ");
  if (partial) return "too few replicas responded";
  return missingReplicas ? `${missingReplicas.toSorted(compareNames).join(", ")} did not respond` : "";
}

/** @param {Bucket} bucket @param {string=} key */
export const linkTo = (bucket, key) =>
  `#keys?${queryString({ bucket: bucket.name, ...(bucket.strong && { strong: "true" }), ...(key && { key }) })}`;

/** @param {KeyState} keyState */
function keyMetadata({ values }) {
  if (values.length === 0) return { size: "deleted", modified: "–" };
  const size = formatBytes(values.reduce((sum, value) => sum + (value.bytes?.length ?? 0), 0));
  const writeTimes = values.flatMap((value) => (value.writtenAt ? [Date.parse(value.writtenAt)] : []));
  return {
    size: values.length > 1 ? `${size} in ${formatCount(values.length, "sibling")}` : size,
    modified: writeTimes.length > 0 ? new Date(Math.max(...writeTimes)).toLocaleString() : "not recorded",
  };
}

/**
 * Each row is created once and updated on its own, so that a page takes the same time however many precede it.
 * @param {Bucket} bucket @param {string} typedPrefix @param {boolean} isReversed
 * @param {() => void} onDropped called after all its keys were deleted
 */
export function keyListing(bucket, typedPrefix, isReversed, onDropped) {
  const prefix = literalKey(typedPrefix);
  const gapPanel = h("div");
  const keysTable = table("Keys", HEADERS, []);
  const body = /** @type {HTMLElement} */ (keysTable.querySelector("tbody"));
  const footer = h("div");
  const messages = h("div", { role: "alert" });
  /** @type {HTMLElement} */
  const element = h("div", { class: "key-list reflow" }, gapPanel, keysTable, footer, messages);
  /** @type {Map<string, HTMLTableRowElement>} */
  const rows = new Map();
  /** The key after which the next page begins. @type {string | undefined} */
  let next;
  let gap = "";
  let selectedKey = "";

  /** @param {string} key @param {?Element} successor */
  function addRow(key, successor = null) {
    const link = h(
      "a",
      { href: linkTo(bucket, key), dir: "auto", "aria-current": key === selectedKey && "true" },
      formatKey(key),
    );
    rows.set(key, body.insertBefore(tableRow(HEADERS, [link, "", ""]), successor));
  }

  /** @param {string} key @param {{size: string, modified: string}} metadata */
  function showMetadata(key, { size, modified }) {
    const [, sizeCell, modifiedCell] = rows.get(key)?.cells ?? [];
    sizeCell?.replaceChildren(size);
    modifiedCell?.replaceChildren(modified);
  }

  /** Reads each key for its size and modification time, because a listing contains only names. @param {string[]} keys */
  function readMetadata(keys) {
    const unavailable = () => ({ size: "unavailable", modified: "" });
    async function readPendingKeys() {
      for (let key = keys.shift(); key && element.parentNode; key = keys.shift()) {
        showMetadata(key, await readKey(bucket, key).then(keyMetadata, unavailable));
      }
    }
    for (let worker = 0; worker < CONCURRENT_READS; worker++) readPendingKeys();
  }

  async function loadPage() {
    // Read from a quorum, so that the listing includes a key that was just written.
    const headers = /** @type {Record<string, string>} */ (bucket.strong ? {} : { "Coterie-R": "quorum" });
    const query = queryString({
      limit: String(KEYS_PER_PAGE),
      prefix,
      ...(isReversed && { values: "true", reverse: "true" }),
      ...(next && { [isReversed ? "before" : "after"]: next }),
    });
    /** @type {{keys: (string | {key: string})[], next?: string} & Coverage} */
    const page = bucket.name ? await fetchJson(`${pathOf(bucket)}?${query}`, { headers }) : { keys: [] };
    const keys = page.keys
      .map((entry) => (typeof entry === "string" ? entry : entry.key))
      .filter((key) => !rows.has(key));
    keys.forEach((key) => addRow(key));
    const firstNewRow = next === undefined ? undefined : rows.get(keys[0] ?? "");
    next = page.next;
    gap = describeGap(page) || gap;
    render();
    firstNewRow?.querySelector("a")?.focus();
    readMetadata(keys);
  }

  function render() {
    keysTable.hidden = rows.size === 0;
    show(gapPanel, gap !== "" && note(`Keys may be missing, because ${gap}.`));
    /** @param {string} text @param {() => Promise<void>} task */
    const button = (text, task, attributes = {}) =>
      h("button", { ...attributes, "data-key": text, onclick: () => runTask(element, messages, task) }, text);
    show(
      footer,
      rows.size === 0 && note("No keys."),
      (rows.size > 0 || next !== undefined) &&
        h(
          "p",
          { class: "row" },
          next !== undefined && button("More keys", loadPage, { "data-repeatable": true }),
          hasRole("write", bucket.name) && button("Drop these keys", dropKeys, { class: "danger" }),
        ),
    );
  }

  /** Deletes every key with the prefix, including keys on later pages. */
  async function dropKeys() {
    const description = prefix ? `every key that starts with '${formatName(typedPrefix)}'` : "every key";
    if (!confirm(`Delete ${description} in ${bucket.name}${bucket.strong ? " (strong)" : ""}? This cannot be undone.`))
      return;
    rows.clear();
    body.replaceChildren();
    keysTable.hidden = true;
    show(gapPanel);
    next = undefined;
    gap = "";
    let deletedCount = 0;
    /** @type {string | undefined} */
    let after;
    try {
      do {
        show(footer, note(`Deleting. ${formatCount(deletedCount, "key")} so far.`));
        const selection = queryString({ ...(prefix ? { prefix } : { all: "true" }), ...(after && { after }) });
        /** @type {{deleted: number, next?: string} & Coverage} */
        const page = await fetchJson(`${pathOf(bucket)}?${selection}`, { method: "DELETE" });
        deletedCount += page.deleted;
        gap = describeGap(page) || gap;
        after = page.next;
      } while (after !== undefined);
    } catch (failure) {
      gap = "a request has failed";
      throw failure;
    } finally {
      show(footer, note(`Deleted ${formatCount(deletedCount, "key")}.`, gap && ` Others may remain, because ${gap}.`));
      gap = "";
      onDropped();
    }
  }

  keysTable.hidden = true;
  runTask(element, messages, loadPage);
  return {
    bucket,
    element,
    /** @param {string} key */
    select(key) {
      rows.get(selectedKey)?.querySelector("a")?.removeAttribute("aria-current");
      rows.get(key)?.querySelector("a")?.setAttribute("aria-current", "true");
      selectedKey = key;
    },
    /** Updates the row of a key that was written, or inserts it. @param {string} key @param {KeyState} keyState */
    update(key, keyState) {
      const precedes = (/** @type {string} */ other) => (isReversed ? key > other : key < other);
      if (!rows.has(key) && key.startsWith(prefix) && (next === undefined || precedes(next) || key === next)) {
        const [successor = ""] = [...rows.keys()]
          .filter(precedes)
          .sort()
          .slice(isReversed ? -1 : 0);
        addRow(key, rows.get(successor));
        render();
      }
      showMetadata(key, keyMetadata(keyState));
    },
  };
}
