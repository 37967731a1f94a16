// The "Try N, R, W" view: sends a read or write, then shows when each replica responded and how its value changed.
/** @import {RequestStep, View} from "./types.js" @import {KeyState} from "./values.js" */
import { hasRole, pathOf, fetchJson, fetchPreferenceList, parseProblem, send } from "./api.js";
import { taskHandler, card, field, h, latestOnlyLoader, note, options, errorMessage, show, svg, table } from "./dom.js";
import { ACCEPT_OBJECT_DOCUMENT, parseKeyState } from "./values.js";
import { memberColour, formatCount, memberLabel, maxReplicaCount, formatNumber, rangeFromOne } from "./words.js";

export const TRIAL_BUCKET = "coterie-trial";

const TIMEOUT_MILLIS = "2000";
const SHOWN_FALLBACKS = 3;
const SHOWN_CHARACTERS = 40;

/** Read repair runs within milliseconds of the response, so replicas are reread without waiting for the next poll. */
const REFRESH_DELAY_MILLIS = 300;

/**
 * One request. `statesBefore` holds the key's state on each node before the request, or null if that read failed.
 * @typedef {{path: string, isWrite: boolean, primaries: string[], nodes: string[], steps: RequestStep[],
 *   statesBefore: (?KeyState)[]}} Trial
 */

/**
 * Reads each node's own copy of the key, which does not trigger read repair.
 * @param {string} path
 * @param {string[]} nodes
 */
function readReplicas(path, nodes) {
  const headers = { ...ACCEPT_OBJECT_DOCUMENT, "Coterie-Timeout-Ms": "500" };
  const readReplica = async (/** @type {string} */ node) =>
    parseKeyState({ name: "", strong: false }, await send(`${path}?replica=${node}`, { headers }));
  return Promise.all(nodes.map((node) => readReplica(node).catch(() => null)));
}

/** @param {?KeyState=} keyState */
function valuesPreview(keyState) {
  if (!keyState) return h("span", { class: "bad" }, "no response");
  if (keyState.values.length === 0) return "nothing";
  return keyState.values.map((value, index) => [
    index > 0 && " and ",
    h("bdi", {}, value.text?.slice(0, SHOWN_CHARACTERS) ?? (value.bytes ? "bytes" : "a delete")),
  ]);
}

const siblingDots = (/** @type {?KeyState=} */ keyState) => keyState?.values.map((value) => value.dot).join();

/** @param {RequestStep} step */
function describeStep({ step }) {
  const [verb, , primary] = step.split(" ");
  if (primary) return `${verb}, as a fallback for ${primary}`;
  return { hint: "hint stored for this node", hedge: "hedged read", coordinate: "coordinate the write" }[step] ?? step;
}

/** @param {RequestStep[]} steps */
function timeline(steps) {
  const endMicros = Math.max(1, ...steps.map((step) => step.atMicros + (step.micros ?? 0)));
  const rows = steps.map((step) => {
    const isPending = step.answer === "pending";
    const micros = isPending ? endMicros - step.atMicros : (step.micros ?? 0);
    const bar = svg("rect", {
      class: isPending && "pending",
      x: (99 * step.atMicros) / endMicros,
      width: Math.max(1, (99 * micros) / endMicros),
      height: 1,
    });
    return [
      memberLabel(step.to),
      describeStep(step),
      isPending ? "not waited for" : h("span", { class: step.answer === "ok" ? "good" : "bad" }, step.answer),
      step.micros ? `${formatNumber((step.atMicros + step.micros) / 1000)}\u00a0ms` : "",
      svg(
        "svg",
        {
          class: `span ${memberColour(step.to)}`,
          viewBox: "0 0 100 1",
          preserveAspectRatio: "none",
          "aria-hidden": "true",
        },
        bar,
      ),
    ];
  });
  return table("Replica responses", ["Node", "Request", "Response", "Time", "Timeline"], rows);
}

/**
 * @param {Trial} trial
 * @param {string} node
 * @param {?KeyState=} stateBefore
 * @param {?KeyState=} currentState
 * @param {boolean} [primariesDiffer]
 */
function describeReplicaChange(trial, node, stateBefore, currentState, primariesDiffer) {
  if (!currentState) return "";
  if (!trial.primaries.includes(node))
    return currentState.values.length > 0
      ? "stores it as a hint"
      : stateBefore?.values.length
        ? "delivered its hint"
        : "";
  if (siblingDots(stateBefore) === siblingDots(currentState))
    return primariesDiffer ? h("span", { class: "warn" }, "differs from the others") : "unchanged";
  const wasStored = trial.steps.some((step) => step.to === node && step.step === "store" && step.answer === "ok");
  if (trial.isWrite && wasStored) return "stored it before the response";
  return h("span", { class: "good" }, trial.isWrite ? "caught up after the response" : "repaired");
}

/** @param {Trial} trial @param {(?KeyState)[]} currentStates */
function replicasCard(trial, currentStates) {
  const primariesDiffer =
    new Set(currentStates.slice(0, trial.primaries.length).filter(Boolean).map(siblingDots)).size > 1;
  const rows = trial.nodes.map((node, index) => [
    memberLabel(node),
    trial.primaries.includes(node) ? "primary" : "fallback",
    valuesPreview(trial.statesBefore[index]),
    valuesPreview(currentStates[index]),
    describeReplicaChange(trial, node, trial.statesBefore[index], currentStates[index], primariesDiffer),
  ]);
  return card(
    "Replica contents",
    table("Replicas", ["Node", "Role", "Value before", "Value now", "What happened"], rows),
  );
}

/** @returns {View} */
export function trialView() {
  const messages = h("div", { role: "alert" });
  const outcomePanel = h("div", { role: "status" });
  const timelinePanel = h("div");
  const replicasPanel = h("div");
  const quorumNote = note();
  const bucketInput = h("input", { required: true, value: TRIAL_BUCKET, oninput: updateControls });
  const keyInput = h("input", { required: true, dir: "auto", value: "tea" });
  const valueInput = h("input", { dir: "auto", value: "cup 1" });
  const [nSelect, rSelect, wSelect] = [
    h("select", { oninput: updateControls }),
    h("select", { oninput: updateControls }),
    h("select", { oninput: updateControls }),
  ];
  const quorumSelect = h("select", { oninput: updateControls }, options(["strict", "local", "sloppy"]));
  const useContextCheckbox = h("input", { type: "checkbox", checked: true });
  const writeButton = h("button", { class: "primary", onclick: () => void (isWriteRequested = true) }, "Write");
  const replicasLoader = latestOnlyLoader(messages);
  /** The most recently returned context of each key, by request path. @type {Map<string, string>} */
  const contexts = new Map();
  /** @type {Trial | undefined} */
  let trial;
  let isWriteRequested = true;
  let maxReplicas = 1;
  /** The region of each member. @type {Map<string, string>} */
  let regions = new Map();

  /** @param {HTMLSelectElement} select @param {number} maximum @param {number} defaultValue */
  function limitOptions(select, maximum, defaultValue) {
    const selectedValue = Math.min(Number(select.value) || defaultValue, maximum);
    show(select, options(rangeFromOne(maximum)));
    if (select.value !== String(selectedValue)) select.value = String(selectedValue);
  }

  /** Only a strict quorum leaves the region of the node that serves the console. */
  const isRegional = () => new Set(regions.values()).size > 1 && quorumSelect.value !== "strict";

  function updateControls() {
    limitOptions(nSelect, maxReplicas, 3);
    limitOptions(rSelect, Number(nSelect.value), 2);
    limitOptions(wSelect, Number(nSelect.value), 2);
    writeButton.disabled = !hasRole("write", bucketInput.value);
    const quorumsOverlap = Number(rSelect.value) + Number(wSelect.value) > Number(nSelect.value);
    const scope = isRegional() ? " in the same region" : "";
    const caveat = quorumSelect.value === "sloppy" ? ", unless either used a fallback node" : "";
    show(
      quorumNote,
      quorumsOverlap
        ? `R + W > N: if the write and the read both use these settings${scope}, the read sees the acknowledged write${caveat}.`
        : "R + W ≤ N: requests are faster, but a read may miss the latest write.",
    );
  }

  function refreshReplicas() {
    const requestedTrial = trial;
    if (requestedTrial)
      replicasLoader(
        () => readReplicas(requestedTrial.path, requestedTrial.nodes),
        (currentStates) => requestedTrial === trial && show(replicasPanel, replicasCard(requestedTrial, currentStates)),
      );
  }

  /** @param {boolean} isWrite @param {Response} response */
  async function outcomeMessage(isWrite, response) {
    if (response.status >= 400 && response.status !== 404) return errorMessage(await parseProblem(response));
    const respondersSuffix = `; responses from ${response.headers.get("Coterie-Replicas")?.replaceAll(",", ", ").replaceAll("(", " (")}.`;
    if (isWrite) return h("p", { class: "good" }, `Written${respondersSuffix}`);
    const keyState = await parseKeyState({ name: "", strong: false }, response);
    return h(
      "p",
      {},
      "Read ",
      keyState.values.length > 1 && `${formatCount(keyState.values.length, "sibling")}: `,
      h("strong", {}, valuesPreview(keyState)),
      respondersSuffix,
    );
  }

  async function runTrial() {
    const isWrite = isWriteRequested;
    const isTrialBucket = bucketInput.value === TRIAL_BUCKET;
    if (
      isWrite &&
      !isTrialBucket &&
      !confirm(`Write to ${keyInput.value} in ${bucketInput.value}? This is not the trial bucket.`)
    )
      return;
    const path = pathOf({ name: bucketInput.value, strong: false }, keyInput.value);
    const region = isRegional() ? regions.get((await fetchJson("v1/node")).id) : "";
    const { primaries, fallbacks } = await fetchPreferenceList(
      bucketInput.value,
      keyInput.value,
      nSelect.value,
      region,
    );
    const nodes = [...primaries, ...fallbacks.slice(0, SHOWN_FALLBACKS)];
    const statesBefore = await readReplicas(path, nodes);
    const context =
      useContextCheckbox.checked &&
      (contexts.get(path) ?? (isTrialBucket && statesBefore.find((keyState) => keyState?.context)?.context));
    const commonHeaders = {
      "Coterie-N": nSelect.value,
      "Coterie-Quorum": quorumSelect.value,
      "Coterie-Explain": "true",
      "Coterie-Timeout-Ms": TIMEOUT_MILLIS,
    };
    const response = await send(
      path,
      isWrite
        ? {
            method: "PUT",
            body: valueInput.value,
            headers: { ...commonHeaders, "Coterie-W": wSelect.value, ...(context && { "Coterie-Context": context }) },
          }
        : { headers: { ...commonHeaders, ...ACCEPT_OBJECT_DOCUMENT, "Coterie-R": rSelect.value } },
    );
    const responseContext = response.headers.get("Coterie-Context");
    if (responseContext) contexts.set(path, responseContext);
    if (isWrite) valueInput.value = valueInput.value.replace(/\d+$/, (digits) => String(BigInt(digits) + 1n));
    trial = {
      path,
      isWrite,
      primaries,
      nodes,
      statesBefore,
      steps: JSON.parse(response.headers.get("Coterie-Explanation") ?? "{}").steps ?? [],
    };
    show(outcomePanel, await outcomeMessage(isWrite, response));
    show(timelinePanel, card("Replica responses", timeline(trial.steps)));
    refreshReplicas();
    setTimeout(refreshReplicas, REFRESH_DELAY_MILLIS);
  }

  const form = h(
    "form",
    { onsubmit: taskHandler(messages, runTrial) },
    h(
      "p",
      { class: "row" },
      field("Replicas (N)", nSelect),
      field("Read quorum (R)", rSelect),
      field("Write quorum (W)", wSelect),
      field("Quorum type", quorumSelect),
    ),
    quorumNote,
    h("p", { class: "row" }, field("Bucket", bucketInput), field("Key", keyInput), field("Next value", valueInput)),
    h(
      "p",
      { class: "row" },
      writeButton,
      h("button", { onclick: () => void (isWriteRequested = false) }, "Read"),
      field("Write with the last context", useContextCheckbox),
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
      card("Send a request", form, outcomePanel, messages, tip),
      h("div", { class: "columns" }, timelinePanel, replicasPanel),
    ),
    update({ cluster }) {
      maxReplicas = maxReplicaCount(cluster);
      regions = new Map(cluster.members.map((member) => [member.id, member.region]));
      updateControls();
      refreshReplicas();
    },
  };
}
