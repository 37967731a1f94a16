// The Safety view: an overall verdict on whether the data is safe, followed by the reasons.
/** @import {Partition, RepairRound, Safety, State, Verdict, View} from "./types.js" */
import { fetchJson, sendChecked, hasRole } from "./api.js";
import { taskHandler, card, h, latestOnlyLoader, note, show, table } from "./dom.js";
import { cutOffAdvice, cutOffHeadline, isCutOff } from "./isolation.js";
import { formatBytes, formatCount, formatDuration, memberLabel, compareNames, sortedBy } from "./words.js";

/** @type {Record<Verdict, string>} */
const VERDICT_EXPLANATIONS = {
  safe: "Your data is safe.",
  unknown: "It is not known whether your data is safe.",
  degraded: "Your data has less redundancy than usual, but every key has a majority of healthy replicas.",
  "at-risk": "Your data is at risk: some keys have too few healthy replicas.",
};

/**
 * Shows the most serious reason with its remedy, an explanation of the verdict, and the other reasons.
 * @param {Safety} safety
 * @param {State} state
 */
function verdictCard(safety, state) {
  const { cluster } = state;
  const { verdict } = safety;
  if (isCutOff(state)) {
    // Behind a load balancer, the verdict may come from a node of 0.10.0, whose reasons have only a text.
    const ownReasons = safety.reasons.filter(({ kind, member }) => !kind || member === cluster.self);
    const texts = ownReasons.map(({ text }) => text);
    return answerCard("at-risk", cutOffHeadline(cluster), cutOffAdvice(state), texts);
  }
  const reasons = (safety.summary ?? safety.reasons).map(({ text }) => text);
  const [headline, ...otherReasons] =
    verdict === "safe" ? ["Every replica is reachable and verified.", ...reasons] : reasons;
  return answerCard(verdict, headline, VERDICT_EXPLANATIONS[verdict], otherReasons);
}

/**
 * @param {Verdict} verdict @param {string | undefined} headline @param {Node | string} explanation
 * @param {string[]} otherReasons
 */
function answerCard(verdict, headline, explanation, otherReasons = []) {
  return card(
    h("span", { class: `answer ${verdict}` }, headline),
    h("p", {}, explanation),
    otherReasons.length > 0 &&
      h(
        "ul",
        {},
        otherReasons.map((reason) => h("li", {}, reason)),
      ),
  );
}

/** @param {{warnings: string[]}} forecast */
function availabilityList({ warnings }) {
  if (warnings.length === 0) return note("No requests are stopped, and no bucket depends on one member.");
  return h(
    "ul",
    {},
    warnings.map((warning) => h("li", {}, warning)),
  );
}

/** @param {?RepairRound} round */
function describeRepairRound(round) {
  if (!round) return "";
  if (round.round === 0) return "no round yet";
  const stage = round.running ? `${round.exchangesDone} of ${round.exchangesTotal} compared` : "done";
  return `round ${round.round}: ${stage}, ${formatCount(round.keysRepaired, "key")} repaired`;
}

/** The hints of each holder and target, or in a large cluster their sum for each target. @param {Safety} safety */
function hintBacklogs({ nodes, summary }) {
  const backlogs = nodes.flatMap((node) => node.hints.map((backlog) => ({ ...backlog, holders: [node.id] })));
  if (!summary) return backlogs;
  return [...Map.groupBy(sortedBy(backlogs, "target"), (backlog) => backlog.target)].map(([target, parts]) => ({
    target,
    holders: parts.flatMap((part) => part.holders),
    hints: parts.reduce((sum, part) => sum + part.hints, 0),
    bytes: parts.reduce((sum, part) => sum + part.bytes, 0),
    oldestAgeSeconds: Math.max(...parts.map((part) => part.oldestAgeSeconds)),
  }));
}

/** @param {Safety} safety */
function hintsCard(safety) {
  const rows = hintBacklogs(safety).map((backlog) => [
    memberLabel(backlog.target),
    backlog.holders.length > 1 ? `${backlog.holders.length} members` : backlog.holders.map(memberLabel),
    backlog.hints,
    formatBytes(backlog.bytes),
    formatDuration(backlog.oldestAgeSeconds),
  ]);
  return card(
    "Hints",
    rows.length > 0
      ? table("Hints", ["Target", "Held by", "Hints", "Size", "Age of the oldest"], rows)
      : note(
          safety.nodes.every((node) => node.state === "ok")
            ? "No hints are pending."
            : "The members that respond hold no hints.",
        ),
  );
}

/** Collapses consecutive ascending numbers into ranges, such as "0–3, 7". @param {number[]} ids */
function formatRanges(ids) {
  const runs = Map.groupBy(ids, (id, index) => id - index);
  return [...runs.values()].map((run) => (run.length > 1 ? `${run[0]}–${run.at(-1)}` : run[0])).join(", ");
}

/** @param {Partition} partition */
const describeFaults = ({ missing, unverified }) =>
  [
    ...missing.toSorted(compareNames).map((id) => `${id} is missing`),
    ...unverified.toSorted(compareNames).map((id) => `${id} is unverified`),
  ].join(", ");

/** @param {Partition[]} group */
function oldestRepairTime(group) {
  const oldest = Math.min(...group.map((partition) => (partition.comparedAt ? Date.parse(partition.comparedAt) : 0)));
  return oldest > 0 ? new Date(oldest).toLocaleString() : "not since startup or ring change";
}

/** @param {Partition[]} partitions */
function partitionsCard(partitions) {
  const faultCount = (/** @type {Partition} */ partition) => partition.missing.length + partition.unverified.length;
  const groups = Map.groupBy(
    partitions.toSorted(
      (partition, otherPartition) =>
        faultCount(otherPartition) - faultCount(partition) ||
        compareNames(describeFaults(partition), describeFaults(otherPartition)),
    ),
    describeFaults,
  );
  const rows = [...groups].map(([state, group]) => [
    h("span", { class: state ? "warn" : "good" }, state || "All replicas are healthy"),
    group.length,
    formatRanges(group.map((partition) => partition.id)),
    oldestRepairTime(group),
  ]);
  return card(
    "Partitions by state",
    table("Partitions", ["State", "Count", "Partitions", "Last full comparison"], rows),
  );
}

/** @param {() => Promise<void>} poll @returns {View} */
export function safetyView(poll) {
  const verdictPanel = h("div");
  const availabilityPanel = h("div");
  const availabilityErrors = h("div");
  const availabilityLoader = latestOnlyLoader(availabilityErrors, availabilityPanel);
  const repairPanel = h("div");
  const hintsPanel = h("div");
  const partitionsPanel = h("div");
  const messages = h("div", { role: "alert" });
  const repairButton = h(
    "button",
    { onclick: taskHandler(messages, () => sendChecked("v1/anti-entropy", { method: "POST" }).then(poll)) },
    "Start anti-entropy repair on this node",
  );
  const availabilityCard = card("What one failure would stop", availabilityErrors, availabilityPanel);
  const details = h(
    "div",
    { class: "stack" },
    availabilityCard,
    h("div", { class: "columns" }, card("Repair", repairPanel), hintsPanel),
    partitionsPanel,
  );
  return {
    element: h(
      "div",
      { class: "stack" },
      h("div", { class: "page-action" }, repairButton),
      messages,
      verdictPanel,
      details,
    ),
    update(state) {
      const { safety, noVerdict } = state;
      repairButton.disabled = !hasRole("admin");
      details.hidden = !safety;
      // These two describe the whole cluster, of which a node that is cut off knows nothing.
      availabilityCard.hidden = partitionsPanel.hidden = isCutOff(state);
      if (!safety) return show(verdictPanel, answerCard("unknown", "There is no verdict.", noVerdict));
      show(verdictPanel, verdictCard(safety, state));
      availabilityLoader(
        () => fetchJson("v1/cluster/availability"),
        (forecast) => show(availabilityPanel, availabilityList(forecast)),
      );
      show(
        repairPanel,
        table(
          "Repair",
          ["Member", "Responding", "Anti-entropy repair"],
          sortedBy(safety.nodes, "id").map((node) => [
            memberLabel(node.id),
            node.state === "ok" ? "yes" : h("span", { class: "bad" }, node.state),
            describeRepairRound(node.antiEntropy),
          ]),
        ),
      );
      show(hintsPanel, hintsCard(safety));
      show(partitionsPanel, partitionsCard(safety.partitions));
    },
  };
}
