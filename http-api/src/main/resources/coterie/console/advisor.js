// The Advisor view: the staleness and latency that /v1/advice predicts for each R and W in this cluster.
/** @import {Advice, Setting, View} from "./types.js" */
import { sendChecked, fetchJson, hasRole, pathOf, queryString } from "./api.js";
import { taskHandler, card, field, h, latestOnlyLoader, note, options, show, table } from "./dom.js";
import { TRIAL_BUCKET } from "./trial.js";
import { readKey } from "./values.js";
import { formatCount, maxReplicaCount, formatNumber, rangeFromOne } from "./words.js";

const TRIAL_WRITES = 400;
const TRIAL_KEYS = 20;

/** Nodes cache their reports for at least 500 ms, so new samples do not appear immediately. */
const REPORT_EXPIRY_WAIT_MILLIS = 600;

/** @param {?Setting=} setting */
function nameOf(setting) {
  return setting && `R = ${setting.r}, W = ${setting.w}`;
}

/** @param {Advice} advice */
function recommendation({ recommended, cheapest, warning, samples, samplesNeeded }) {
  if (!cheapest) {
    return h(
      "p",
      {},
      `No advice yet: ${formatCount(samples, "replicated write")} sampled in the last 15 minutes, and ${samplesNeeded} are needed.`,
    );
  }
  const fastest = `${nameOf(cheapest)} is the fastest setting that is fresh enough`;
  const reason = "it is fresh enough, and tolerates as many failures as the default R and W";
  return [
    recommended && h("p", { class: "answer" }, `${nameOf(recommended)} is recommended: ${reason}.`),
    h("p", {}, fastest, warning && h("span", { class: "warn" }, `, but ${warning}`), "."),
    note(
      `Based on ${formatCount(samples, "sampled write")}. `,
      recommended?.overlaps && `With ${nameOf(recommended)} and a strict quorum, no read is stale.`,
    ),
  ];
}

/** @param {Advice} advice */
function settingsCard({ recommended, cheapest, settings }) {
  const rows = settings.map((setting) => [
    [
      `${nameOf(setting)} `,
      nameOf(setting) === nameOf(recommended) && h("span", { class: "badge good" }, "recommended"),
      " ",
      nameOf(setting) === nameOf(cheapest) && h("span", { class: "badge" }, "fastest"),
    ],
    setting.overlaps ? "none" : `${formatNumber(setting.stalePercent)} %`,
    `${formatNumber(setting.readP99Millis)} ms`,
    `${formatNumber(setting.writeP99Millis)} ms`,
    setting.check
      ? `${formatNumber(setting.check.predictedPercent)} % and ${formatNumber(setting.check.sampledPercent)} %, from ${formatCount(setting.check.samples, "sample")}`
      : "",
  ]);
  return card(
    "All settings",
    table(
      "Settings",
      ["Setting", "Stale reads", "Read p99", "Write p99", "Stale immediately after a write: predicted and measured"],
      rows,
    ),
    note(
      "Predictions use Probabilistically Bounded Staleness with latencies measured at the coordinating replica. The last column compares the model with measurements, for each W that clients use.",
    ),
  );
}

/** Generates latency samples on an idle cluster, cycling through the values of W. @param {number} replicaCount */
async function makeTrialWrites(replicaCount) {
  const bucket = { name: TRIAL_BUCKET, strong: false };
  for (const key of rangeFromOne(TRIAL_KEYS).map((index) => `advice-${index}`)) {
    let { context } = await readKey(bucket, key);
    for (const iteration of rangeFromOne(TRIAL_WRITES / TRIAL_KEYS)) {
      const headers = {
        "Coterie-N": String(replicaCount),
        "Coterie-W": String(1 + (iteration % Math.max(1, replicaCount - 1))),
        ...(context && { "Coterie-Context": context }),
      };
      context = (
        await sendChecked(pathOf(bucket, key), { method: "PUT", body: "x".repeat(1024), headers })
      ).headers.get("Coterie-Context");
    }
  }
  await new Promise((resolve) => setTimeout(resolve, REPORT_EXPIRY_WAIT_MILLIS));
}

/** @returns {View} */
export function advisorView() {
  const messages = h("div", { role: "alert" });
  const headline = h("div", { role: "status" });
  const settingsPanel = h("div");
  const freshPercentInput = h("input", { type: "number", min: 0, max: 100, step: "any", required: true, value: 99 });
  const delayInput = h("input", { type: "number", min: 0, max: 60_000, required: true, value: 0 });
  const readPercentInput = h("input", { type: "number", min: 0, max: 100, step: "any", required: true, value: 50 });
  const replicaCountSelect = h("select");
  const adviceLoader = latestOnlyLoader(messages);

  /** @param {Event=} event */
  function loadAdvice(event) {
    event?.preventDefault();
    return adviceLoader(
      () =>
        fetchJson(
          `v1/advice?${queryString({ n: replicaCountSelect.value, fresh: freshPercentInput.value, after: `${delayInput.value}ms`, reads: readPercentInput.value })}`,
        ),
      (advice) => {
        show(headline, recommendation(advice));
        show(settingsPanel, advice.cheapest && settingsCard(advice));
      },
    );
  }

  async function runTrial() {
    show(headline, note(`Writing ${TRIAL_WRITES} times to the bucket ${TRIAL_BUCKET} …`));
    await makeTrialWrites(Number(replicaCountSelect.value)).finally(() => show(headline));
    await loadAdvice();
  }

  const trialButton = h(
    "button",
    { type: "button", onclick: taskHandler(messages, runTrial) },
    `Make ${TRIAL_WRITES} trial writes`,
  );
  const form = h(
    "form",
    { class: "row", onsubmit: loadAdvice },
    field("Required fresh reads (%)", freshPercentInput),
    field("Time after a write (ms)", delayInput),
    field("Share of reads (%)", readPercentInput),
    field("Replicas (N)", replicaCountSelect),
    h("button", { class: "primary" }, "Advise"),
    trialButton,
  );
  return {
    element: h("div", { class: "stack" }, card("How fresh must reads be?", form, headline, messages), settingsPanel),
    onOpen: loadAdvice,
    update({ cluster }) {
      const replicaCount = String(Math.min(Number(replicaCountSelect.value) || 3, maxReplicaCount(cluster)));
      show(replicaCountSelect, options(rangeFromOne(maxReplicaCount(cluster))));
      if (replicaCountSelect.value !== replicaCount) replicaCountSelect.value = replicaCount;
      trialButton.disabled = !hasRole("write", TRIAL_BUCKET);
    },
  };
}
