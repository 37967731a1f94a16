// Buckets, and their keys by prefix.
/** @import {Bucket, View} from "./types.js" */
import { json, pathOf, query } from "./api.js";
import { card, field, h, latest, note, show } from "./dom.js";
import { editor } from "./editor.js";
import { read } from "./values.js";

const PAGE_KEYS = 50;

/** @returns {View} */
export function keysView() {
  const messages = h("div", { role: "alert" });
  const buckets = h("div");
  const keys = h("div");
  const detail = h("div", {}, card("No key is open", note("Choose a bucket and one of its keys, or name a new one.")));
  const name = h("input", { required: true, oninput: () => list() });
  const strong = h("input", { type: "checkbox", oninput: () => list() });
  const prefix = h("input", { dir: "auto", oninput: () => list() });
  const key = h("input", { dir: "auto", required: true });
  const [naming, listing, opening] = [latest(buckets), latest(keys), latest(messages)];
  const chosen = () => ({ name: name.value, strong: strong.checked });

  /** @param {Bucket} bucket */
  function choose(bucket) {
    name.value = bucket.name;
    strong.checked = bucket.strong;
    list();
  }

  function nameBuckets() {
    const button = (/** @type {Bucket} */ one) =>
      h("li", {}, h("button", { onclick: () => choose(one) }, one.name, one.strong && " (strong)"));
    naming(
      () => json("v1/buckets"),
      (/** @type {{buckets: Bucket[], complete: boolean}} */ all) => {
        show(
          buckets,
          all.buckets.length > 0
            ? h("ul", { class: "keys" }, all.buckets.map(button))
            : note("No bucket that you may read has keys yet."),
          !all.complete && note("Not every member has named all its buckets, so some may be missing."),
        );
        if (!name.value && all.buckets[0]) choose(all.buckets[0]);
      },
    );
  }

  /** @param {string[]} before the keys of the pages so far @param {string=} after */
  function list(before = [], after) {
    const bucket = chosen();
    // A quorum is asked, so that a key which was just written is among them.
    const headers = /** @type {Record<string, string>} */ (bucket.strong ? {} : { "Coterie-R": "quorum" });
    const page = () =>
      `${pathOf(bucket)}?${query({ limit: String(PAGE_KEYS), prefix: prefix.value, ...(after && { after }) })}`;
    listing(
      async () => (bucket.name ? json(page(), { headers }) : { keys: [] }),
      (/** @type {{keys: string[], next?: string}} */ found) => {
        const all = [...before, ...found.keys];
        show(
          keys,
          all.length > 0
            ? h(
                "ul",
                { class: "keys" },
                all.map((one) =>
                  h("li", { "data-key": one }, h("button", { dir: "auto", onclick: () => open(bucket, one) }, one)),
                ),
              )
            : note("No keys."),
          found.next !== undefined && h("p", {}, h("button", { onclick: () => list(all, found.next) }, "More keys")),
        );
        if (after) keys.querySelectorAll("button")[before.length]?.focus();
      },
    );
  }

  /** @param {Bucket} bucket @param {string} which */
  function open(bucket, which) {
    opening(
      () => read(bucket, which),
      (held) => {
        detail.replaceChildren(editor(bucket, which, held, () => (held.values.length === 0 && nameBuckets(), list())));
        detail.querySelector("bdi")?.focus();
      },
    );
  }

  /** @param {SubmitEvent} event */
  function submit(event) {
    event.preventDefault();
    if (name.reportValidity()) open(chosen(), key.value);
  }

  return {
    opened: () => (nameBuckets(), name.value && list()),
    element: h(
      "div",
      { class: "columns aside" },
      h(
        "div",
        { class: "stack" },
        card("Buckets", buckets, h("div", { class: "row" }, field("Bucket", name), field("Strong", strong))),
        card(
          "Keys",
          field("Prefix", prefix),
          keys,
          h("form", { class: "row", onsubmit: submit }, field("Key", key), h("button", {}, "Open")),
        ),
      ),
      h("div", { class: "stack" }, messages, detail),
    ),
  };
}
