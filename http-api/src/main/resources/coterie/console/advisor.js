// What each R and W would give in this cluster, as /v1/advice says.
/** @import {Advice, View} from "./types.js" */
import { call, json, may, pathOf, query } from "./api.js";
import { action, card, field, h, latest, note, options, show, table } from "./dom.js";
import { TRIAL_BUCKET } from "./trial.js";
import { read } from "./values.js";
import { count, mostCopies, number, oneTo } from "./words.js";

const TRIAL_WRITES = 400;
const TRIAL_KEYS = 20;

/** Nodes reuse a report for this long. */
const REUSED_MILLIS = 600;

/** @param {Advice} advice */
function answer({ cheapest, warning, samples, samplesNeeded }) {
  if (!cheapest) {
    return h(
      "p",
      {},
      `No advice yet: ${count(samples, "replicated write")} sampled in the last 15 minutes, and ${samplesNeeded} are needed.`,
    );
  }
  return [
    h(
      "p",
      { class: "answer" },
      `R = ${cheapest.r}, W = ${cheapest.w} is the fastest setting that is fresh enough`,
      warning && h("span", { class: "warn" }, `, but ${warning}`),
      ".",
    ),
    note(
      `Based on ${count(samples, "sampled write")}. `,
      cheapest.overlaps && "R + W > N, so no read is stale with a strict quorum.",
    ),
  ];
}

/** @param {Advice} advice */
function settings({ cheapest, settings: all }) {
  const rows = all.map((one) => [
    [
      `R = ${one.r}, W = ${one.w} `,
      one.r === cheapest?.r && one.w === cheapest.w && h("span", { class: "badge good" }, "fastest"),
    ],
    one.overlaps ? "none" : `${number(one.stalePercent)} %`,
    `${number(one.readP99Millis)} ms`,
    `${number(one.writeP99Millis)} ms`,
    one.check
      ? `${number(one.check.predictedPercent)} % and ${number(one.check.sampledPercent)} %, from ${count(one.check.samples, "sample")}`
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

/** Gives an idle cluster something to sample, with each W in turn. @param {number} n */
async function writeTrials(n) {
  const bucket = { name: TRIAL_BUCKET, strong: false };
  for (const key of oneTo(TRIAL_KEYS).map((index) => `advice-${index}`)) {
    let { context } = await read(bucket, key);
    for (const turn of oneTo(TRIAL_WRITES / TRIAL_KEYS)) {
      const headers = {
        "Coterie-N": String(n),
        "Coterie-W": String(1 + (turn % Math.max(1, n - 1))),
        ...(context && { "Coterie-Context": context }),
      };
      context = (await call(pathOf(bucket, key), { method: "PUT", body: "x".repeat(1024), headers })).headers.get(
        "Coterie-Context",
      );
    }
  }
  await new Promise((done) => setTimeout(done, REUSED_MILLIS));
}

/** @returns {View} */
export function advisorView() {
  const messages = h("div", { role: "alert" });
  const headline = h("div", { role: "status" });
  const all = h("div");
  const fresh = h("input", { type: "number", min: 0, max: 100, step: "any", required: true, value: 99 });
  const after = h("input", { type: "number", min: 0, max: 60_000, required: true, value: 0 });
  const reads = h("input", { type: "number", min: 0, max: 100, step: "any", required: true, value: 50 });
  const n = h("select");
  const asking = latest(messages);

  /** @param {Event=} event */
  function ask(event) {
    event?.preventDefault();
    return asking(
      () =>
        json(`v1/advice?${query({ n: n.value, fresh: fresh.value, after: `${after.value}ms`, reads: reads.value })}`),
      (advice) => {
        show(headline, answer(advice));
        show(all, advice.cheapest && settings(advice));
      },
    );
  }

  async function tryOut() {
    show(headline, note(`Writing ${TRIAL_WRITES} times to the bucket ${TRIAL_BUCKET} …`));
    await writeTrials(Number(n.value)).finally(() => show(headline));
    await ask();
  }

  const trials = h(
    "button",
    { type: "button", onclick: action(messages, tryOut) },
    `Make ${TRIAL_WRITES} trial writes`,
  );
  const form = h(
    "form",
    { class: "row", onsubmit: ask },
    field("Required fresh reads (%)", fresh),
    field("Time after a write (ms)", after),
    field("Share of reads (%)", reads),
    field("Replicas (N)", n),
    h("button", { class: "primary" }, "Advise"),
    trials,
  );
  return {
    element: h("div", { class: "stack" }, card("How fresh must reads be?", form, headline, messages), all),
    opened: ask,
    update({ cluster }) {
      const wanted = String(Math.min(Number(n.value) || 3, mostCopies(cluster)));
      show(n, options(oneTo(mostCopies(cluster))));
      if (n.value !== wanted) n.value = wanted;
      trials.disabled = !may("write", TRIAL_BUCKET);
    },
  };
}
