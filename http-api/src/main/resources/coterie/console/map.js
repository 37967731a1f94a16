// The form that updates a map's counters, sets, registers and flags.
/** @import {Bucket} from "./types.js" */
import { call, may, pathOf } from "./api.js";
import { action, field, h, options } from "./dom.js";

export const MAP_TYPE = "application/vnd.coterie.map+json";

const WITH_VALUE = ["increment", "add", "remove", "assign"];
const WITHOUT_VALUE = ["enable", "disable", "clear"];

/** @param {string} text */
function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Built as text, because a JavaScript number would round long integers.
 * @param {string} operation @param {string} name @param {string} value
 */
function bodyOf(operation, name, value) {
  if (WITHOUT_VALUE.includes(operation)) return JSON.stringify({ [operation]: [name] });
  const isElement = operation === "add" || operation === "remove";
  const json = isElement ? JSON.stringify([value]) : isJson(value) ? value : JSON.stringify(value);
  return `{"${operation}":{${JSON.stringify(name)}:${json}}}`;
}

/**
 * @param {Bucket} bucket @param {string} key @param {Element} messages where a failure is shown
 * @param {() => Promise<void>} updated
 */
export function mapForm(bucket, key, messages, updated) {
  const value = h("input", { dir: "auto" });
  const name = h("input", { required: true, dir: "auto" });
  const operation = h("select", {}, options([...WITH_VALUE, ...WITHOUT_VALUE]));
  operation.oninput = () => (value.disabled = WITHOUT_VALUE.includes(operation.value));
  const update = action(messages, async () => {
    await call(pathOf(bucket, key), {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: bodyOf(operation.value, name.value, value.value),
    });
    await updated();
  });
  /** @param {SubmitEvent} event */
  const submit = (event) => (event.preventDefault(), update());
  return h(
    "form",
    { class: "row", "aria-label": "Update the map", onsubmit: submit },
    field("Operation", operation),
    field("Field", name),
    field("Operand", value),
    h("button", { disabled: !may("write", bucket.name) }, "Update the map"),
  );
}
