// The Advisor view: the staleness, latency and availability of each R and W in this cluster.
/** @import {Advice, Setting, Survived, View} from "./types.js" */
import { sendChecked, fetchJson, hasRole, pathOf, queryString } from "./api.js";
import { taskHandler, card, field, h, latestOnlyLoader, note, options, show, table } from "./dom.js";
import { stalenessCard } from "./staleness.js";
import { loweredQuorumNotes } from "./usage.js";
import { TRIAL_BUCKET } from "./trial.js";
import { readKey } from "./values.js";
import { formatCount, maxReplicaCount, formatNumber, rangeFromOne, shellQuote } from "./words.js";

const TRIAL_WRITES = 400;
const TRIAL_KEYS = 20;

/** Nodes cache their reports for at least 500 ms, so new samples do not appear immediately. */
const REPORT_EXPIRY_WAIT_MILLIS = 600;

/** @param {?Setting=} setting */
function nameOf(setting) {
  return setting && `R = ${setting.r}, W = ${setting.w}`;
}

/** Addresses the command to the node that serves the page. Options precede a `--`. @param {string} command */
const withUrl = (command) =>
  command.replace(/(?= -- )|$/, () => ` --url ${shellQuote(new URL(".", location.href).href.slice(0, -1))}`);

/** @param {Advice} advice */
function recommendation({ recommended, comparison, notice, command, samples, samplesNeeded }) {
  const warning = notice && h("p", { class: "warn" }, notice);
  if (!comparison) {
    const sampled = formatCount(samples, "replicated write");
    return [
      h("p", {}, `No advice yet: ${sampled} sampled in the last 15 minutes, and ${samplesNeeded} are needed.`),
      warning,
    ];
  }
  const rows = comparison.rows.map((row) => [row.label, row.now, row.recommended]);
  return [
    h("p", { class: "answer" }, `${nameOf(recommended)} is recommended.`),
    warning,
    h("div", { class: "comparison" }, table("Comparison", ["Compared", "Now", "Recommended"], rows)),
    comparison.reasons.map((reason) => h("p", {}, reason)),
    comparison.applied
      ? h("p", { class: "good" }, "The bucket already has this setting.")
      : [h("p", {}, "To apply the recommendation:"), h("pre", {}, command && withUrl(command))],
  ];
}

/** Rounds up to the two digits that a few hundred samples can support. */
const ESTIMATE = new Intl.NumberFormat("en", { maximumSignificantDigits: 2, roundingMode: "ceil" });

/** With k samples, a rate below 1/k cannot be ruled out. @param {Setting} setting @param {number} samples */
function predictedStaleness({ overlaps, stalePercent }, samples) {
  if (overlaps) return "none in a strict bucket";
  return stalePercent < 100 / samples
    ? `below ${ESTIMATE.format(100 / samples)} %`
    : `${ESTIMATE.format(stalePercent)} %`;
}

/** @param {Survived} survived */
const formatSurvived = ({ reads, writes }) => `${reads}, ${writes}`;

/** @param {Setting} setting @param {boolean} hasBucket */
function measurement({ measured, check }, hasBucket) {
  if (hasBucket) return measured && `at most ${formatNumber(measured.atMostPercent)} % of ${measured.checked}`;
  return (
    check &&
    `${ESTIMATE.format(check.predictedPercent)} % and ${ESTIMATE.format(check.sampledPercent)} %, from ${formatCount(check.samples, "sample")}`
  );
}

/** @param {Advice} advice @param {boolean} hasBucket */
function settingsCard({ recommended, cheapest, warning, settings, samples }, hasBucket) {
  const rows = settings.map((setting) => [
    [
      `${nameOf(setting)} `,
      nameOf(setting) === nameOf(recommended) && h("span", { class: "badge good" }, "recommended"),
      " ",
      nameOf(setting) === nameOf(cheapest) && h("span", { class: "badge" }, "cheapest"),
    ],
    predictedStaleness(setting, samples),
    measurement(setting, hasBucket),
    `${ESTIMATE.format(setting.readP99Millis)} ms`,
    `${ESTIMATE.format(setting.writeP99Millis)} ms`,
    formatSurvived(setting.survives.strict),
    formatSurvived(setting.survives.sloppy),
    setting.passedOver,
  ]);
  const measuredHeading = hasBucket ? "Measured" : "Stale at once: predicted and sampled";
  return h(
    "details",
    { class: "card" },
    h("summary", {}, "All settings"),
    h(
      "p",
      {},
      `${nameOf(cheapest)} is the cheapest setting that is fresh enough`,
      warning && h("span", { class: "warn" }, `, but ${warning}`),
      ".",
    ),
    table(
      "Settings",
      ["Setting", "Stale, predicted", measuredHeading, "Read p99", "Write p99", "Strict", "Sloppy", "Passed over"],
      rows,
    ),
    note(
      `Predictions rest on ${formatCount(samples, "sampled write")} of all buckets. `,
      "They are for reads at the given time after a write, while all nodes are healthy. ",
      "In a strict bucket, both writes and reads count only primaries. ",
      "Strict and Sloppy are the node failures that all reads, and all writes, survive with that quorum.",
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
  const stalenessPanel = h("div");
  const bucketInput = h("input", { type: "text" });
  const freshPercentInput = h("input", { type: "number", min: 0, max: 100, step: "any", required: true, value: 99 });
  const delayInput = h("input", { type: "number", min: 0, max: 60_000 });
  const readPercentInput = h("input", { type: "number", min: 0, max: 100, step: "any", required: true, value: 50 });
  const replicaCountSelect = h("select");
  let maxReplicas = 1;
  const adviceLoader = latestOnlyLoader(messages, headline, settingsPanel, stalenessPanel);

  /** @param {Event=} event */
  function loadAdvice(event) {
    event?.preventDefault();
    const bucket = bucketInput.value.trim();
    const query = queryString({
      ...(replicaCountSelect.value && { n: replicaCountSelect.value }),
      fresh: freshPercentInput.value,
      ...(delayInput.value && { after: `${delayInput.value}ms` }),
      reads: readPercentInput.value,
      ...(bucket && { bucket }),
    });
    return adviceLoader(
      () =>
        Promise.all([
          fetchJson(`v1/advice?${query}`),
          fetchJson("v1/cluster/staleness"),
          fetchJson("v1/cluster/usage"),
        ]),
      ([advice, staleness, usage]) => {
        show(headline, recommendation(advice), loweredQuorumNotes(usage, bucket));
        show(settingsPanel, advice.cheapest && settingsCard(advice, bucket !== ""));
        show(stalenessPanel, stalenessCard(staleness));
      },
    );
  }

  async function runTrial() {
    show(headline, note(`Writing ${TRIAL_WRITES} times to the bucket ${TRIAL_BUCKET} …`));
    await makeTrialWrites(Number(replicaCountSelect.value) || Math.min(3, maxReplicas)).finally(() => show(headline));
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
    field("Bucket (optional)", bucketInput),
    field("Required fresh reads (%)", freshPercentInput),
    field("Time after a write (ms, optional)", delayInput),
    field("Share of reads (%)", readPercentInput),
    field("Replicas (N)", replicaCountSelect),
    h("button", { class: "primary" }, "Advise"),
    trialButton,
  );
  return {
    element: h(
      "div",
      { class: "stack" },
      card("How fresh must reads be?", form, headline, messages),
      settingsPanel,
      stalenessPanel,
    ),
    onOpen: loadAdvice,
    update({ cluster }) {
      maxReplicas = maxReplicaCount(cluster);
      show(replicaCountSelect, h("option", { value: "" }, "unchanged"), options(rangeFromOne(maxReplicas)));
      trialButton.disabled = !hasRole("write", TRIAL_BUCKET);
    },
  };
}
