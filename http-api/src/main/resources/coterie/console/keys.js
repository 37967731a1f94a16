// The Keys view: lists buckets and their keys, and edits one key. The URL holds the selected bucket and key.
/** @import {Bucket, View} from "./types.js" @import {KeyState} from "./values.js" */
import { fetchJson, hasRole, pathOf, queryString } from "./api.js";
import { card, field, h, latestOnlyLoader, note, show, table } from "./dom.js";
import { keyEditor } from "./editor.js";
import { propertiesForm } from "./properties.js";
import { readKey } from "./values.js";
import { formatBytes, formatCount, compareNames } from "./words.js";

const KEYS_PER_PAGE = 25;
const CONCURRENT_READS = 4;

/** @typedef {{key: string, size: string, modified: string}} Row */
/** @typedef {{partial?: boolean, missingRegions?: string[], missingReplicas?: string[]}} Coverage */

/** Returns why a page may have missed keys, or an empty string. @param {Coverage} page */
function describeGap({ partial, missingRegions, missingReplicas }) {
  if (missingRegions) return missingRegions.map((name) => `the region ${name} is unreachable`).join(" and ");
  if (partial) return "too few replicas responded";
  return missingReplicas ? `${missingReplicas.toSorted(compareNames).join(", ")} did not respond` : "";
}

/** @param {Bucket} bucket @param {string=} key */
const linkTo = (bucket, key) =>
  `#keys?${queryString({ bucket: bucket.name, ...(bucket.strong && { strong: "true" }), ...(key && { key }) })}`;

/** @param {Bucket} bucket */
function describeBucket({ strong, properties }) {
  if (strong || !properties) return "linearizable";
  const { n, r, w, quorum, conflict, ttl, changes, overwrite } = properties;
  const extras = (ttl ? `, TTL ${ttl}` : "") + (changes ? `, change feed ${changes}` : "");
  return `N = ${n}, R = ${r}, W = ${w}, ${quorum}, ${conflict}${overwrite ? ", overwrite" : ""}${extras}`;
}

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

/** @returns {View} */
export function keysView() {
  const messages = h("div", { role: "alert" });
  const bucketsPanel = h("div", { class: "bucket-list" });
  const propertiesPanel = h("div");
  const propertiesLoader = latestOnlyLoader(propertiesPanel);
  const propertiesButton = h("button", { hidden: true, onclick: () => showProperties(true) }, "Edit properties");
  const keysPanel = h("div", { class: "key-list" });
  const editorPanel = h("div");
  const bucketInput = h("input", { required: true, oninput: onBucketInput });
  const strongCheckbox = h("input", { type: "checkbox", oninput: onBucketInput });
  const prefixInput = h("input", { dir: "auto", oninput: () => listKeys() });
  const reverseCheckbox = h("input", { type: "checkbox", oninput: () => listKeys() });
  const orderField = h("div", { hidden: true }, field("Highest key first", reverseCheckbox));
  const keyInput = h("input", { dir: "auto", required: true });
  const [bucketsLoader, keysLoader, editorLoader] = [
    latestOnlyLoader(bucketsPanel),
    latestOnlyLoader(keysPanel),
    latestOnlyLoader(messages),
  ];
  const selectedBucket = () => ({ name: bucketInput.value, strong: strongCheckbox.checked });
  /** @type {{buckets: Bucket[], complete: boolean} | undefined} */
  let bucketListing;
  /** @type {{bucket: Bucket, rows: Row[], next?: string, gap: string} | undefined} */
  let keyListing;
  let selectedKey = "";

  function onBucketInput() {
    history.replaceState(null, "", linkTo(selectedBucket()));
    applyUrl();
  }

  /** Shows the bucket and key that the URL specifies. */
  function applyUrl() {
    const parameters = new URLSearchParams(location.hash.split("?")[1]);
    if (parameters.has("bucket")) {
      bucketInput.value = parameters.get("bucket") ?? "";
      strongCheckbox.checked = parameters.has("strong");
    }
    selectedKey = parameters.get("key") ?? "";
    showProperties(false);
    renderBuckets();
    if (selectedKey && keyListing && linkTo(keyListing.bucket) === linkTo(selectedBucket())) renderKeys();
    else listKeys();
    openEditor(selectedBucket(), selectedKey);
  }

  function listBuckets() {
    bucketsLoader(
      () => fetchJson("v1/buckets"),
      (response) => {
        bucketListing = response;
        if (!bucketInput.value && response.buckets[0]) {
          bucketInput.value = response.buckets[0].name;
          strongCheckbox.checked = response.buckets[0].strong;
          listKeys();
        }
        renderBuckets();
      },
    );
  }

  /** @param {boolean} isOpen */
  function showProperties(isOpen) {
    propertiesLoader(
      async () => (isOpen ? propertiesForm(bucketInput.value, listBuckets) : ""),
      (form) => propertiesPanel.replaceChildren(form),
    );
  }

  function renderBuckets() {
    propertiesButton.disabled = !bucketInput.value;
    propertiesButton.hidden = !hasRole("admin", bucketInput.value);
    if (!bucketListing) return;
    const rows = bucketListing.buckets.map((bucket) => [
      h(
        "a",
        { href: linkTo(bucket), "aria-current": linkTo(bucket) === linkTo(selectedBucket()) && "true" },
        bucket.name,
        bucket.strong && " (strong)",
      ),
      describeBucket(bucket) + (bucket.name.endsWith("@") ? ", collections" : ""),
    ]);
    show(
      bucketsPanel,
      rows.length > 0
        ? table("Buckets", ["Bucket", "Properties"], rows)
        : note("No bucket that you may read has keys yet."),
      !bucketListing.complete && note("The list may be incomplete, because a member did not report all its buckets."),
    );
  }

  /** @param {Row[]} previousRows the rows of earlier pages @param {string=} after */
  function listKeys(previousRows = [], after) {
    const bucket = selectedBucket();
    // Read from a quorum, so that the listing includes a key that was just written.
    const headers = /** @type {Record<string, string>} */ (bucket.strong ? {} : { "Coterie-R": "quorum" });
    // Only range reads support descending order, and they work only within a collection.
    const isCollection = bucket.name.endsWith("@") && prefixInput.value.includes("/");
    orderField.hidden = !isCollection;
    const range =
      isCollection && reverseCheckbox.checked
        ? queryString({ values: "true", reverse: "true", ...(after && { before: after }) })
        : queryString(after ? { after } : {});
    const pageUrl = () =>
      `${pathOf(bucket)}?${queryString({ limit: String(KEYS_PER_PAGE), prefix: prefixInput.value })}&${range}`;
    const earlierGap = (after && keyListing?.gap) || "";
    keyListing = undefined;
    keysLoader(
      async () => (bucket.name ? fetchJson(pageUrl(), { headers }) : { keys: [] }),
      (/** @type {{keys: (string | {key: string})[], next?: string} & Coverage} */ page) => {
        const names = page.keys.map((entry) => (typeof entry === "string" ? entry : entry.key));
        const rows = [...previousRows, ...names.map((key) => ({ key, size: "", modified: "" }))];
        keyListing = { bucket, rows, next: page.next, gap: describeGap(page) || earlierGap };
        renderKeys();
        if (after) keysPanel.querySelectorAll("a")[previousRows.length]?.focus();
        readMetadata(bucket, rows);
      },
    );
  }

  /**
   * Reads each key for its size and modification time, because a listing contains only names.
   * @param {Bucket} bucket
   * @param {Row[]} rows
   */
  function readMetadata(bucket, rows) {
    const pendingRows = rows.filter((row) => !row.size);
    async function readPendingRows() {
      for (let row = pendingRows.shift(); row && keyListing?.rows === rows; row = pendingRows.shift()) {
        Object.assign(row, await readKey(bucket, row.key).then(keyMetadata, () => ({ size: "unavailable" })));
        renderKeys();
      }
    }
    for (let worker = 0; worker < CONCURRENT_READS; worker++) readPendingRows();
  }

  function renderKeys() {
    if (!keyListing) return;
    const { bucket, rows, next, gap } = keyListing;
    const cells = rows.map((row) => [
      h(
        "a",
        { href: linkTo(bucket, row.key), dir: "auto", "aria-current": row.key === selectedKey && "true" },
        row.key,
      ),
      row.size,
      row.modified,
    ]);
    show(
      keysPanel,
      gap !== "" && note(`Keys may be missing, because ${gap}.`),
      rows.length > 0 ? table("Keys", ["Key", "Size", "Last modified"], cells) : note("No keys."),
      (rows.length > 0 || next !== undefined) &&
        h(
          "p",
          { class: "row" },
          next !== undefined && h("button", { onclick: () => listKeys(rows, next) }, "More keys"),
          hasRole("write", bucket.name) &&
            h("button", { class: "danger", onclick: () => deleteKeysWithPrefix(bucket) }, "Drop these keys"),
        ),
    );
  }

  /** Deletes every key with the entered prefix, including keys on later pages. @param {Bucket} bucket */
  function deleteKeysWithPrefix(bucket) {
    const prefix = prefixInput.value;
    const description = prefix ? `every key that starts with '${prefix}'` : "every key";
    if (!confirm(`Delete ${description} in ${bucket.name}${bucket.strong ? " (strong)" : ""}? This cannot be undone.`))
      return;
    let gap = "";
    keyListing = undefined;
    keysLoader(
      async () => {
        let deletedCount = 0;
        /** @type {string | undefined} */
        let after;
        do {
          show(keysPanel, note(`Deleting. ${formatCount(deletedCount, "key")} so far.`));
          const selection = queryString({ ...(prefix ? { prefix } : { all: "true" }), ...(after && { after }) });
          /** @type {{deleted: number, next?: string} & Coverage} */
          const page = await fetchJson(`${pathOf(bucket)}?${selection}`, { method: "DELETE" });
          deletedCount += page.deleted;
          gap = describeGap(page) || gap;
          after = page.next;
        } while (after !== undefined);
        return deletedCount;
      },
      (deletedCount) => {
        const warning = gap && ` Others may remain, because ${gap}.`;
        show(keysPanel, note(`Deleted ${formatCount(deletedCount, "key")}.${warning}`));
        openEditor(selectedBucket(), selectedKey);
      },
    );
  }

  /** @param {Bucket} bucket @param {string} key empty to close the editor */
  function openEditor(bucket, key) {
    // The previous key's editor must not stay under another key's URL if this read fails.
    editorPanel.replaceChildren(
      key ? "" : card("No key is open", note("Choose a key, or type the name of a new one.")),
    );
    editorLoader(
      async () => (key ? readKey(bucket, key) : null),
      (keyState) => {
        if (!keyState) return;
        editorPanel.replaceChildren(
          keyEditor(bucket, key, keyState, () => (keyState.values.length === 0 && listBuckets(), listKeys())),
        );
        editorPanel.querySelector("bdi")?.focus();
      },
    );
  }

  /** @param {SubmitEvent} event */
  function onSubmit(event) {
    event.preventDefault();
    if (!bucketInput.reportValidity()) return;
    history.pushState(null, "", linkTo(selectedBucket(), keyInput.value));
    applyUrl();
  }

  return {
    onOpen: () => (listBuckets(), applyUrl()),
    element: h(
      "div",
      { class: "columns browser" },
      h(
        "div",
        { class: "stack" },
        card(
          "Buckets",
          bucketsPanel,
          h(
            "div",
            { class: "row" },
            field("Bucket", bucketInput),
            field("Strong keys", strongCheckbox),
            propertiesButton,
          ),
          propertiesPanel,
        ),
        card(
          "Keys",
          h("form", { class: "row", onsubmit: onSubmit }, field("Key", keyInput), h("button", {}, "Open")),
          field("Key prefix", prefixInput),
          orderField,
          keysPanel,
        ),
      ),
      h("div", { class: "stack" }, messages, editorPanel),
    ),
  };
}
