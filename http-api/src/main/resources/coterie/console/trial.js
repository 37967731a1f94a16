// Reads and writes with any N, R and W: who answered when, and what became of each replica.
/** @import {Step, View} from "./types.js" @import {Held} from "./values.js" */
import { may, pathOf, preferenceList, problemOf, send } from "./api.js";
import { action, card, field, h, latest, note, options, problem, show, svg, table } from "./dom.js";
import { OBJECT_DOCUMENT, heldOf } from "./values.js";
import { colour, count, member, mostCopies, number, oneTo } from "./words.js";

export const TRIAL_BUCKET = "coterie-trial";

const TIMEOUT_MILLIS = "2000";
const SHOWN_FALLBACKS = 3;
const SHOWN_CHARACTERS = 40;

/** Read repair follows the answer within milliseconds, long before the next poll. */
const SECOND_LOOK_MILLIS = 300;

/**
 * One request, and what each node held before it; null where it did not answer.
 * @typedef {{path: string, wrote: boolean, primaries: string[], nodes: string[], steps: Step[], before: (?Held)[]}} Trial
 */

/** Asks each node alone, which repairs nothing. @param {string} path @param {string[]} nodes */
function look(path, nodes) {
  const headers = { ...OBJECT_DOCUMENT, "Coterie-Timeout-Ms": "500" };
  const one = async (/** @type {string} */ node) =>
    heldOf({ name: "", strong: false }, await send(`${path}?replica=${node}`, { headers }));
  return Promise.all(nodes.map((node) => one(node).catch(() => null)));
}

/** @param {?Held=} held */
function shown(held) {
  if (!held) return h("span", { class: "bad" }, "no response");
  if (held.values.length === 0) return "nothing";
  return held.values.map((value, index) => [
    index > 0 && " and ",
    h("bdi", {}, value.text?.slice(0, SHOWN_CHARACTERS) ?? (value.bytes ? "bytes" : "a delete")),
  ]);
}

const dots = (/** @type {?Held=} */ held) => held?.values.map((value) => value.dot).join();

/** @param {Step} step */
function what({ step }) {
  const [verb, , primary] = step.split(" ");
  if (primary) return `${verb}, as a fallback for ${primary}`;
  return { hint: "hint stored for this node", hedge: "hedged read", coordinate: "coordinate the write" }[step] ?? step;
}

/** @param {Step[]} steps */
function timeline(steps) {
  const end = Math.max(1, ...steps.map((step) => step.atMicros + (step.micros ?? 0)));
  const rows = steps.map((step) => {
    const isPending = step.answer === "pending";
    const micros = isPending ? end - step.atMicros : (step.micros ?? 0);
    const bar = svg("rect", {
      class: isPending && "pending",
      x: (99 * step.atMicros) / end,
      width: Math.max(1, (99 * micros) / end),
      height: 1,
    });
    return [
      member(step.to),
      what(step),
      isPending ? "not waited for" : h("span", { class: step.answer === "ok" ? "good" : "bad" }, step.answer),
      step.micros ? `${number((step.atMicros + step.micros) / 1000)}\u00a0ms` : "",
      svg(
        "svg",
        { class: `span ${colour(step.to)}`, viewBox: "0 0 100 1", preserveAspectRatio: "none", "aria-hidden": "true" },
        bar,
      ),
    ];
  });
  return table("Replica responses", ["Node", "Request", "Response", "Time", "Timeline"], rows);
}

/** @param {Trial} trial @param {string} node @param {?Held=} before @param {?Held=} now @param {boolean} [isAlone] */
function fate(trial, node, before, now, isAlone) {
  if (!now) return "";
  if (!trial.primaries.includes(node))
    return now.values.length > 0 ? "stores it as a hint" : before?.values.length ? "delivered its hint" : "";
  if (dots(before) === dots(now))
    return isAlone ? h("span", { class: "warn" }, "differs from the others") : "unchanged";
  const stored = trial.steps.some((step) => step.to === node && step.step === "store" && step.answer === "ok");
  if (trial.wrote && stored) return "stored it before the response";
  return h("span", { class: "good" }, trial.wrote ? "caught up after the response" : "repaired");
}

/** @param {Trial} trial @param {(?Held)[]} now */
function replicas(trial, now) {
  const differ = new Set(now.slice(0, trial.primaries.length).filter(Boolean).map(dots)).size > 1;
  const rows = trial.nodes.map((node, index) => [
    member(node),
    trial.primaries.includes(node) ? "primary" : "fallback",
    shown(trial.before[index]),
    shown(now[index]),
    fate(trial, node, trial.before[index], now[index], differ),
  ]);
  return card(
    "Replica contents",
    table("Replicas", ["Node", "Role", "Value before", "Value now", "What happened"], rows),
  );
}

/** @returns {View} */
export function trialView() {
  const messages = h("div", { role: "alert" });
  const outcome = h("div", { role: "status" });
  const steps = h("div");
  const holdings = h("div");
  const meaning = note();
  const bucket = h("input", { required: true, value: TRIAL_BUCKET, oninput: offer });
  const key = h("input", { required: true, dir: "auto", value: "tea" });
  const value = h("input", { dir: "auto", value: "cup 1" });
  const [n, r, w] = [h("select", { oninput: offer }), h("select", { oninput: offer }), h("select", { oninput: offer })];
  const quorum = h("select", { oninput: offer }, options(["sloppy", "strict"]));
  const follows = h("input", { type: "checkbox", checked: true });
  const writeButton = h("button", { class: "primary", onclick: () => void (writes = true) }, "Write");
  const looking = latest(messages);
  /** The context of the last answer for each key. @type {Map<string, string>} */
  const contexts = new Map();
  /** @type {Trial | undefined} */
  let trial;
  let writes = true;
  let copies = 1;

  /** @param {HTMLSelectElement} select @param {number} most @param {number} usual */
  function limit(select, most, usual) {
    const wanted = Math.min(Number(select.value) || usual, most);
    show(select, options(oneTo(most)));
    if (select.value !== String(wanted)) select.value = String(wanted);
  }

  function offer() {
    limit(n, copies, 3);
    limit(r, Number(n.value), 2);
    limit(w, Number(n.value), 2);
    writeButton.disabled = !may("write", bucket.value);
    const overlaps = Number(r.value) + Number(w.value) > Number(n.value);
    const unless = quorum.value === "sloppy" ? ", unless fallback nodes were used" : "";
    show(
      meaning,
      overlaps
        ? `R + W > N: a read sees the latest write${unless}.`
        : "R + W ≤ N: requests are faster, but a read may miss the latest write.",
    );
  }

  function lookAgain() {
    const last = trial;
    if (last)
      looking(
        () => look(last.path, last.nodes),
        (now) => last === trial && show(holdings, replicas(last, now)),
      );
  }

  /** @param {boolean} wrote @param {Response} answer */
  async function verdict(wrote, answer) {
    if (answer.status >= 400 && answer.status !== 404) return problem(await problemOf(answer));
    const by = `; responses from ${answer.headers.get("Coterie-Replicas")?.replaceAll(",", ", ").replaceAll("(", " (")}.`;
    if (wrote) return h("p", { class: "good" }, `Written${by}`);
    const held = await heldOf({ name: "", strong: false }, answer);
    return h(
      "p",
      {},
      "Read ",
      held.values.length > 1 && `${count(held.values.length, "sibling")}: `,
      h("strong", {}, shown(held)),
      by,
    );
  }

  async function run() {
    const wrote = writes;
    const isTrial = bucket.value === TRIAL_BUCKET;
    if (wrote && !isTrial && !confirm(`Write to ${key.value} in ${bucket.value}? This is not the trial bucket.`))
      return;
    const path = pathOf({ name: bucket.value, strong: false }, key.value);
    const { primaries, fallbacks } = await preferenceList(bucket.value, key.value, n.value);
    const nodes = [...primaries, ...fallbacks.slice(0, SHOWN_FALLBACKS)];
    const before = await look(path, nodes);
    const context =
      follows.checked && (contexts.get(path) ?? (isTrial && before.find((held) => held?.context)?.context));
    const common = {
      "Coterie-N": n.value,
      "Coterie-Quorum": quorum.value,
      "Coterie-Explain": "true",
      "Coterie-Timeout-Ms": TIMEOUT_MILLIS,
    };
    const answer = await send(
      path,
      wrote
        ? {
            method: "PUT",
            body: value.value,
            headers: { ...common, "Coterie-W": w.value, ...(context && { "Coterie-Context": context }) },
          }
        : { headers: { ...common, ...OBJECT_DOCUMENT, "Coterie-R": r.value } },
    );
    const seen = answer.headers.get("Coterie-Context");
    if (seen) contexts.set(path, seen);
    if (wrote) value.value = value.value.replace(/\d+$/, (digits) => String(BigInt(digits) + 1n));
    trial = {
      path,
      wrote,
      primaries,
      nodes,
      before,
      steps: JSON.parse(answer.headers.get("Coterie-Explanation") ?? "{}").steps ?? [],
    };
    show(outcome, await verdict(wrote, answer));
    show(steps, card("Replica responses", timeline(trial.steps)));
    lookAgain();
    setTimeout(lookAgain, SECOND_LOOK_MILLIS);
  }

  const form = h(
    "form",
    { onsubmit: action(messages, run) },
    h(
      "p",
      { class: "row" },
      field("Replicas (N)", n),
      field("Read quorum (R)", r),
      field("Write quorum (W)", w),
      field("Quorum type", quorum),
    ),
    meaning,
    h("p", { class: "row" }, field("Bucket", bucket), field("Key", key), field("Value", value)),
    h(
      "p",
      { class: "row" },
      writeButton,
      h("button", { onclick: () => void (writes = false) }, "Read"),
      field("Write with the last context", follows),
    ),
  );
  const tip = note(
    "Type ",
    h("code", {}, "kill n2"),
    " at the prompt of ",
    h("code", {}, "./coterie dev"),
    " and write again, then ",
    h("code", {}, "start n2"),
    ". A write without a context creates a sibling.",
  );
  return {
    element: h(
      "div",
      { class: "stack" },
      card("Send a request", form, outcome, messages, tip),
      h("div", { class: "columns" }, steps, holdings),
    ),
    update({ cluster }) {
      copies = mostCopies(cluster);
      offer();
      lookAgain();
    },
  };
}
