// The dialog that previews the plan for a ring change and then starts the change.
/** @import {Plan} from "./types.js" */
import { fetchJson, Problem } from "./api.js";
import { runTask, h, messageOf, note, show, table } from "./dom.js";
import { describeChange, formatBytes, formatCount, formatName, memberLabel, compareNames } from "./words.js";

/**
 * @typedef {object} RingOperation
 * @property {string} title
 * @property {string} explanation
 * @property {string} [action] the label of the button that confirms the plan
 * @property {HTMLElement[]} fields
 * @property {() => {method: string, path: string, body?: object, overrides?: Record<string, boolean>}} request builds
 *   the request from the current values of the fields
 */

/** @param {Plan} plan */
function movesSummary(plan) {
  if (plan.moves.length === 0) return h("p", {}, "No data moves.");
  const size = plan.estimatedBytes ? `, about ${formatBytes(plan.estimatedBytes)}` : "";
  const movesByRoute = Map.groupBy(plan.moves, (move) => `${move.from} ${move.to}`);
  return [
    h("p", {}, `${formatCount(plan.moves.length, "replica")} will be copied${size}.`),
    table(
      "What moves",
      ["From", "To", "Partitions"],
      [...movesByRoute]
        .sort(([route], [otherRoute]) => compareNames(route, otherRoute))
        .map(([route, moves]) => [
          ...route.split(" ").map(memberLabel),
          moves.map((move) => move.partition).join(", "),
        ]),
    ),
  ];
}

/** @param {{buckets: string[], defaultBuckets: boolean, strongKeys?: boolean}} affected */
function bucketNames({ buckets, defaultBuckets, strongKeys }) {
  const groups = [defaultBuckets && "all without properties", strongKeys && "all with strong keys"];
  return [...buckets, ...groups.filter(Boolean)].join(", ");
}

/** @param {Plan} plan */
function lossSummary({ loss }) {
  if (!loss) return null;
  const buckets = bucketNames(loss);
  return buckets
    ? h("p", { class: "warn" }, `Buckets that will lose keys with N up to ${loss.maxN}: ${buckets}.`)
    : h("p", {}, `Keys that a request wrote with N up to ${loss.maxN} may be lost.`);
}

/** @param {Plan} plan */
function riskSummary({ risk }) {
  if (!risk) return null;
  return h(
    "p",
    { class: "warn" },
    `Buckets that may lose acknowledged writes, because the removed members hold a write quorum: ${bucketNames(risk)}.`,
  );
}

/** What the node has made of the request. @param {Plan} plan */
function changeSummary({ change, cancelled }) {
  if (!change) return null;
  const { kind, member, dead, weight, zone } = change;
  const warning = cancelled
    ? kind === "join" && `${member} is removed from the cluster, and its id cannot be reused.`
    : dead && `${member} hands over nothing. Data that only it stores is lost.`;
  return h(
    "p",
    {},
    `${cancelled ? "To be undone" : "The change"}: ${describeChange(change)}. `,
    !cancelled && zone && `${member} gets the weight ${weight} in the zone ${formatName(zone)}.`,
    warning && h("span", { class: "warn" }, warning),
    !cancelled && dead === false && `${member} hands over its data, and its process exits.`,
  );
}

/** The node's advice may name an option that no dialog has. @param {unknown} failure @returns {never} */
function explainMissingOption(failure) {
  const option = failure instanceof Problem && failure.option;
  throw option ? new Error(`${messageOf(failure)} Only the command line has --${option}.`) : failure;
}

/** @param {RingOperation} operation @param {(plan: Plan) => void} onStarted */
export function openPlanDialog(operation, onStarted) {
  const messages = h("div", { role: "alert" });
  const planPanel = h("div", { role: "status" });
  const submitButton = h("button", { class: "primary" });
  /** @type {?string} */
  let displayedPlanJson = null;

  /** @param {boolean} dryRun @returns {Promise<Plan>} */
  function sendRequest(dryRun) {
    const { method, path, body, overrides = {} } = operation.request();
    const query = Object.keys(overrides).map((name) => (overrides[name] ? `&${name}=true` : ""));
    return fetchJson(`${path}?dryRun=${dryRun}${query.join("")}`, {
      method,
      body: body && JSON.stringify(body),
    }).catch(explainMissingOption);
  }

  function resetPlan() {
    displayedPlanJson = null;
    show(planPanel);
    show(submitButton, "Show the plan");
  }

  // Repeats the dry run before starting, because the cluster may have changed while the user was reading the plan.
  async function previewOrStart() {
    const requestJson = JSON.stringify(operation.request());
    const plan = await sendRequest(true).catch((failure) => {
      resetPlan();
      throw failure;
    });
    if (requestJson !== JSON.stringify(operation.request()) || !dialog.open) return;
    const planJson = JSON.stringify([requestJson, plan.change, plan.moves, plan.loss, plan.risk]);
    if (displayedPlanJson === planJson) {
      const startedPlan = await sendRequest(false);
      dialog.close();
      onStarted(startedPlan);
      return;
    }
    show(
      planPanel,
      displayedPlanJson !== null && h("p", { class: "warn" }, "The plan has changed, so nothing has begun."),
      changeSummary(plan),
      plan.step === "waiting" && h("p", { class: "warn" }, "The change will wait until failed members have returned."),
      lossSummary(plan),
      riskSummary(plan),
      movesSummary(plan),
    );
    show(submitButton, operation.action ?? "Begin the change");
    displayedPlanJson = planJson;
  }

  const submit = () => runTask(submitButton, messages, previewOrStart);

  /** @type {HTMLDialogElement} */
  const dialog = h(
    "dialog",
    { "aria-labelledby": "plan-title" },
    h("h2", { id: "plan-title" }, operation.title),
    note(operation.explanation),
    h(
      "form",
      { onsubmit: (/** @type {Event} */ event) => (event.preventDefault(), submit()), oninput: resetPlan },
      h("div", { class: "row" }, operation.fields),
      planPanel,
      messages,
      h("p", { class: "row" }, submitButton, h("button", { type: "button", onclick: () => dialog.close() }, "Close")),
    ),
  );
  resetPlan();
  dialog.onclose = () => dialog.remove();
  document.body.append(dialog);
  dialog.showModal();
  if (operation.fields.length === 0) submit();
}
