// What the Try view knows about each replica: the request's trace, and the node's copy before the request and now.
// Nothing here is inferred from what usually happens.
/** @import {RequestStep, Safety} from "./types.js" @import {KeyState, Value} from "./values.js" */
import { Problem, send } from "./api.js";
import { card, h, table } from "./dom.js";
import { ACCEPT_OBJECT_DOCUMENT, parseKeyState } from "./values.js";
import { memberLabel } from "./words.js";

const SHOWN_CHARACTERS = 40;

/** A node's own copy of the key, or why it is not known. @typedef {KeyState | string} Copy */

/**
 * One request.
 * @typedef {object} Trial
 * @property {string} path
 * @property {string[]} primaries
 * @property {string[]} nodes the primaries and the first fallbacks
 * @property {RequestStep[]} steps
 * @property {Map<string, Copy>} copiesBefore
 * @property {?string} writtenText null for a read
 * @property {Value[]} valuesRead empty for a write
 * @property {Set<string>} seenWithWrite the nodes whose copy has had the write at some time
 */

/** @param {unknown} failure */
function describeFailure(failure) {
  const status = failure instanceof Problem ? failure.status : 0;
  return status === 503 ? "no response" : status === 403 ? "not permitted" : "unknown";
}

/**
 * Reads each node's own copy of the key, which does not trigger read repair.
 * @param {string} path @param {string[]} nodes @returns {Promise<Map<string, Copy>>}
 */
export async function readCopies(path, nodes) {
  const headers = { ...ACCEPT_OBJECT_DOCUMENT, "Coterie-Timeout-Ms": "500" };
  const readCopy = async (/** @type {string} */ node) =>
    parseKeyState({ name: "", strong: false }, await send(`${path}?replica=${node}`, { headers }));
  const copies = await Promise.all(nodes.map((node) => readCopy(node).catch(describeFailure)));
  return new Map(nodes.map((node, index) => [node, copies[index] ?? "unknown"]));
}

/** @param {Copy=} copy */
export const stateOf = (copy) => (typeof copy === "object" ? copy : null);

/** @param {Copy=} copy */
export function valuesPreview(copy) {
  if (typeof copy !== "object") return h("span", { class: "bad" }, copy);
  if (copy.values.length === 0) return "nothing";
  return copy.values.map((value, index) => [
    index > 0 && " and ",
    h("bdi", {}, value.text?.slice(0, SHOWN_CHARACTERS) ?? (value.bytes ? "bytes" : "a delete")),
  ]);
}

/** Null if the copy is not known. @param {Copy=} copy */
const dotsOf = (copy) => stateOf(copy)?.values.map((value) => value.dot) ?? null;

/**
 * Whether the copy has the trial's write, and not merely an earlier one of that text.
 * @param {Trial} trial @param {Copy=} copy
 */
function hasWrite({ writtenText, copiesBefore, steps }, copy) {
  if (writtenText === null || !steps.some(({ step }) => step.startsWith("store"))) return false;
  const earlierDots = [...copiesBefore.values()].flatMap((before) => dotsOf(before) ?? []);
  return stateOf(copy)?.values.some(({ text, dot }) => text === writtenText && !earlierDots.includes(dot)) ?? false;
}

/**
 * Describes a node that has stored the write, with the hints that the trace shows.
 * @param {Trial} trial @param {RequestStep} store @param {Map<string, Copy>} copies @param {?Safety} safety
 */
function describeStore(trial, { to: node, step }, copies, safety) {
  const [, , replacedPrimary] = step.split(" ");
  const hinted = trial.steps.filter((other) => other.step === "hint" && other.from === node).map(({ to }) => to);
  const report = safety?.nodes.find(({ id, state }) => id === node && state === "ok");
  const isDelivered = (/** @type {string} */ target) =>
    hasWrite(trial, copies.get(target)) &&
    (target === replacedPrimary
      ? stateOf(copies.get(node)) && !hasWrite(trial, copies.get(node))
      : report?.hints.every((backlog) => backlog.target !== target));
  const describeHint = (/** @type {string} */ target) =>
    `a hint for ${target}${isDelivered(target) ? ", since delivered" : ""}`;
  const stored = replacedPrimary ? `stored it as ${describeHint(replacedPrimary)}` : "stored it";
  return [stored, ...hinted.map(describeHint)].join(", and ");
}

/** @param {Trial} trial @param {string} node @param {Map<string, Copy>} copies @param {?Safety} safety */
function describeNode(trial, node, copies, safety) {
  // The request may not have waited for a fallback, whose copy then shows that it has stored its hint.
  const store = trial.steps.find(
    ({ to, step, answer }) =>
      to === node &&
      step.startsWith("store") &&
      (answer === "ok" || (step !== "store" && trial.seenWithWrite.has(node))),
  );
  if (store && trial.writtenText !== null) return describeStore(trial, store, copies, safety);
  const [before, now] = [dotsOf(trial.copiesBefore.get(node)), dotsOf(copies.get(node))];
  if (!now) return "";
  if (hasWrite(trial, copies.get(node))) return h("span", { class: "good" }, "has the write now");
  const hasValuesRead = (/** @type {typeof now} */ dots) => trial.valuesRead.every(({ dot }) => dots.includes(dot));
  if (before && !hasValuesRead(before) && hasValuesRead(now))
    return h("span", { class: "good" }, "has received what the read returned");
  const differs = (/** @type {string} */ other) => (dotsOf(copies.get(other)) ?? now).join() !== now.join();
  if (trial.primaries.includes(node) && trial.primaries.some(differs))
    return h("span", { class: "warn" }, "differs from another primary");
  if (!before) return "";
  return before.join() === now.join() ? "unchanged" : "has changed";
}

/** @param {Trial} trial @param {Map<string, Copy>} copies @param {?Safety} safety */
export function replicasCard(trial, copies, safety) {
  trial.nodes.filter((node) => hasWrite(trial, copies.get(node))).forEach((node) => trial.seenWithWrite.add(node));
  const rows = trial.nodes.map((node) => [
    memberLabel(node),
    trial.primaries.includes(node) ? "primary" : "fallback",
    valuesPreview(trial.copiesBefore.get(node)),
    valuesPreview(copies.get(node)),
    describeNode(trial, node, copies, safety),
  ]);
  return card(
    "Replica contents",
    table("Replicas", ["Node", "Role", "Value before", "Value now", "What happened"], rows),
  );
}
