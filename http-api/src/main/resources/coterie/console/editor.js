// The editor for one key: shows its value or its siblings side by side, with a form to overwrite them.
/** @import {Bucket} from "./types.js" @import {KeyState, Value} from "./values.js" */
import { Problem, hasRole } from "./api.js";
import { taskHandler, card, field, h, note, show } from "./dom.js";
import { MAP_TYPE, mapForm } from "./map.js";
import { valueFromText, readKey, writeKey } from "./values.js";
import { formatBytes, formatCount } from "./words.js";

const SHOWN_CHARACTERS = 20_000;
const SHOWN_BYTES = 256;
const MAX_INDENTATION = 20;
const PARTIAL_WARNING = "Earlier values may remain, because too few primaries were read. ";

/**
 * Indents the beginning of a JSON text. It works on tokens, because JSON.parse would round long numbers.
 * @param {string} text
 */
function formatJson(text) {
  const preview = text.slice(0, SHOWN_CHARACTERS);
  try {
    JSON.parse(text);
  } catch {
    return preview;
  }
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(depth, MAX_INDENTATION))}`;
  return preview.replace(/"(?:\\.|[^"\\])*"?|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === "{" || token === "[") return (depth++, token + newLine());
    if (token === "}" || token === "]") return (depth--, newLine() + token);
    if (token === ",") return token + newLine();
    return token === ":" ? ": " : token.startsWith('"') ? token : token.trim();
  });
}

/** @param {Value} value */
function valuePreview({ bytes, text, type }) {
  if (!bytes) return note("This sibling is a tombstone: the key was deleted.");
  const preview =
    (text && /[/+]json\b/i.test(type) ? formatJson(text) : text?.slice(0, SHOWN_CHARACTERS)) ??
    Array.from(bytes.subarray(0, SHOWN_BYTES), (byte) => byte.toString(16).padStart(2, "0")).join(" ");
  const isTruncated = text === null ? bytes.length > SHOWN_BYTES : text.length > SHOWN_CHARACTERS;
  return [
    h("pre", { class: "value", dir: "auto", tabindex: 0 }, preview),
    isTruncated && note("Only the beginning of the value is shown."),
  ];
}

/** @param {Bucket} bucket @param {KeyState} keyState */
function describeKeyState(bucket, { values, version }) {
  if (values.length === 0) return "There is no value under this key.";
  if (bucket.strong)
    return `A strong key at version ${version}. A write succeeds only if the key still has this version.`;
  if (values.some((value) => value.type === MAP_TYPE))
    return values.length === 1
      ? "A map. Concurrent updates merge by themselves."
      : "A map and a plain value were written concurrently. Delete the key, and write one of them again.";
  return values.length === 1
    ? "One value."
    : `${formatCount(values.length, "sibling")} from concurrent writes. Write a value that merges them, or keep only one.`;
}

/**
 * @param {Bucket} bucket @param {string} key @param {KeyState} initialState
 * @param {() => void} onChanged called after each successful write
 */
export function keyEditor(bucket, key, initialState, onChanged) {
  const messages = h("div", { role: "alert" });
  const statusLine = h("p", { role: "status" });
  const valuesPanel = h("div", { class: "tiles" });
  const buttons = h("p", { class: "row" });
  const typeInput = h("input", { required: true });
  const ttlInput = h("input", { placeholder: "30m, 7d or none" });
  const textArea = h("textarea", { rows: 6, dir: "auto", spellcheck: "false" });
  const disabled = !hasRole("write", bucket.name);
  let keyState = initialState;
  /** @type {?Value} */
  let pendingValue = null;
  /**
   * The value loaded into the form, and the contents of the fields before the user edited them.
   * @type {{value?: Value, type: string, text: string}}
   */
  let initialForm;
  const title = h("bdi", { tabindex: -1 }, key);

  const writePendingValue = taskHandler(messages, async () => {
    let status = pendingValue?.bytes ? "Written. " : "Deleted. ";
    try {
      const response = await writeKey(bucket, key, keyState, pendingValue, ttlInput.value.trim());
      const { headers } = response;
      if (keyState.isPartial || headers.has("Coterie-Partial") || headers.has("Coterie-Partial-Read")) {
        status += PARTIAL_WARNING;
        show(statusLine, status); // the next read may fail
      }
    } catch (failure) {
      if (!(failure instanceof Problem && failure.status === 412)) throw failure;
      render(await readKey(bucket, key), "");
      throw new Error("Another client changed the key, so nothing was written. Its current value is shown above.");
    }
    onChanged();
    render(await readKey(bucket, key), status);
    resetForm();
    if (document.activeElement === document.body) title.focus();
  });

  const plainValueFields = h(
    "div",
    {},
    h("p", {}, field("New value", textArea)),
    h("div", { class: "row" }, field("Content type", typeInput), field("Time to live", ttlInput)),
  );
  const mapPanel = h(
    "div",
    {},
    mapForm(bucket, key, messages, async (isPartial) => {
      onChanged();
      render(await readKey(bucket, key), "Updated. " + (isPartial ? PARTIAL_WARNING : ""));
    }),
  );
  const hasMap = () => !bucket.strong && keyState.values.some((value) => value.type === MAP_TYPE);

  /** @param {?Value} value */
  function writeValue(value) {
    if (value?.recoded && !confirm("This text is in another charset. Write it as UTF-8?")) return;
    pendingValue = value;
    writePendingValue();
  }

  /** @param {SubmitEvent} event */
  function onSubmit(event) {
    event.preventDefault();
    if (
      textArea.value === "" &&
      keyState.values.length > 0 &&
      !confirm(`Replace the value of ${key} with an empty value?`)
    )
      return;
    // A text area converts line endings to LF, so write the original bytes if the user edited nothing.
    if (initialForm.value && initialForm.type === typeInput.value && initialForm.text === textArea.value)
      return writeValue(initialForm.value);
    const lineEnd = initialForm.value?.text?.includes("\r\n") ? "\r\n" : "\n";
    writeValue({
      ...valueFromText(typeInput.value, textArea.value.replaceAll("\n", lineEnd)),
      recoded: initialForm.value?.recoded,
    });
  }

  /** @param {Value=} source */
  function fillForm(source) {
    const value = typeof source?.text === "string" ? source : undefined;
    typeInput.value = value?.type ?? "text/plain";
    textArea.value = value?.text ?? "";
    initialForm = { value, type: typeInput.value, text: textArea.value };
  }

  /** With siblings the form starts empty, so that one click cannot discard all siblings but the first. */
  function resetForm() {
    const liveValue = keyState.values.find((value) => value.bytes);
    ttlInput.value = "";
    textArea.required = keyState.values.length > 1;
    fillForm(textArea.required ? { type: liveValue?.type ?? "text/plain", bytes: null, text: "" } : liveValue);
  }

  /** @param {Value} value @param {number} index */
  function siblingTile(value, index) {
    const name = `sibling ${index + 1}`;
    const hasSiblings = keyState.values.length > 1;
    return h(
      "div",
      { class: "sibling", "data-key": value.dot },
      hasSiblings && h("h3", {}, `Sibling ${index + 1}`),
      note(
        [
          value.type,
          value.bytes && formatBytes(value.bytes.length),
          value.writtenAt && new Date(value.writtenAt).toLocaleString(),
          value.expiresAt && `expires ${new Date(value.expiresAt).toLocaleString()}`,
        ]
          .filter(Boolean)
          .join(" · "),
      ),
      valuePreview(value),
      hasSiblings &&
        !hasMap() &&
        h(
          "div",
          { class: "row" },
          h(
            "button",
            { disabled, "aria-label": `Keep only this, ${name}`, onclick: () => writeValue(value) },
            "Keep only this",
          ),
          value.text !== null &&
            h(
              "button",
              { disabled, "aria-label": `Edit from this, ${name}`, onclick: () => (fillForm(value), textArea.focus()) },
              "Edit from this",
            ),
        ),
    );
  }

  /** @param {KeyState} newState @param {string} statusPrefix */
  function render(newState, statusPrefix) {
    keyState = newState;
    show(statusLine, statusPrefix + describeKeyState(bucket, keyState));
    show(valuesPanel, keyState.values.map(siblingTile));
    plainValueFields.hidden = hasMap();
    mapPanel.hidden = bucket.strong || keyState.values.length > Number(hasMap());
    show(
      buttons,
      !hasMap() &&
        h("button", { class: "primary", disabled }, keyState.values.length > 1 ? "Write the merge" : "Write"),
      keyState.values.length > 0 &&
        h(
          "button",
          { type: "button", class: "danger", disabled, onclick: () => confirm(`Delete ${key}?`) && writeValue(null) },
          "Delete",
        ),
      disabled && h("span", { class: "quiet" }, `Writing requires the role write:${bucket.name}.`),
    );
  }

  render(initialState, "");
  resetForm();
  return card(
    title,
    statusLine,
    valuesPanel,
    h("form", { onsubmit: onSubmit }, plainValueFields, buttons),
    mapPanel,
    messages,
  );
}
