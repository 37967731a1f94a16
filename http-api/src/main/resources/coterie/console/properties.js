// The form that changes a bucket's properties.
import { fetchJson } from "./api.js";
import { field, h, note, options, show, taskHandler } from "./dom.js";

/**
 * Loads the properties into a form. It sends only the edited ones, so that a concurrent change of another is kept.
 * @param {string} bucket @param {() => void} onSaved
 */
export async function propertiesForm(bucket, onSaved) {
  const path = `v1/buckets/${encodeURIComponent(bucket)}`;
  const textInput = () => h("input", { required: true, size: 8 });
  /** @type {[string, string, HTMLInputElement | HTMLSelectElement][]} */
  const controls = [
    ["n", "N", textInput()],
    ["r", "R", textInput()],
    ["w", "W", textInput()],
    ["quorum", "Quorum", h("select", {}, options(["strict", "local", "sloppy"]))],
    ["conflict", "Conflicts", h("select", {}, options(["siblings", "last-write-wins"]))],
    ["overwrite", "Overwrite", h("select", {}, options(["false", "true"]))],
    ["ttl", "Default TTL", textInput()],
    ["changes", "Feed retention", textInput()],
  ];
  const messages = h("div", { role: "alert" });
  /** @type {Record<string, unknown>} */
  let saved = {};

  /** @param {Record<string, unknown>} properties */
  function fill(properties) {
    saved = { overwrite: false, ttl: "none", changes: "none", ...properties };
    for (const [name, , control] of controls) control.value = String(saved[name]);
  }

  async function save() {
    const changes = controls.flatMap(([name, , control]) => {
      const text = control.value.trim();
      return text === String(saved[name])
        ? []
        : [[name, /^(0|[1-9]\d*|true|false)$/.test(text) ? JSON.parse(text) : text]];
    });
    fill(await fetchJson(path, { method: "PATCH", body: JSON.stringify(Object.fromEntries(changes)) }));
    show(
      messages,
      note(saved["partial"] ? "Saved, but a member has not confirmed the change yet." : "In force on every member."),
    );
    onSaved();
  }

  fill(await fetchJson(path));
  return h(
    "form",
    { "aria-label": `Properties of ${bucket}`, onsubmit: taskHandler(messages, save) },
    h(
      "p",
      { class: "row" },
      controls.map(([, label, control]) => field(label, control)),
      h("button", {}, "Save properties"),
    ),
    messages,
  );
}
