// The Safety view: an overall verdict on whether the data is safe, followed by the reasons.
/** @import {Member, Partition, RepairRound, Safety, Verdict, View} from "./types.js" */
import { fetchJson, sendChecked, hasRole } from "./api.js";
import { taskHandler, card, h, latestOnlyLoader, note, show, table } from "./dom.js";
import { hintBacklogs, summariseReasons } from "./reasons.js";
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
 * @param {Member[]} members
 */
function verdictCard(safety, members) {
  const { verdict } = safety;
  const reasons = summariseReasons(safety, members);
  const otherReasons = verdict === "safe" ? reasons : reasons.slice(1);
  const headline = verdict === "safe" ? "Every replica is reachable and verified." : reasons[0];
  return card(
    h("span", { class: `answer ${verdict}` }, headline),
    h("p", {}, VERDICT_EXPLANATIONS[verdict]),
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
      : note("No hints are pending."),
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
  const availabilityLoader = latestOnlyLoader(availabilityErrors);
  const repairPanel = h("div");
  const hintsPanel = h("div");
  const partitionsPanel = h("div");
  const messages = h("div", { role: "alert" });
  const repairButton = h(
    "button",
    { onclick: taskHandler(messages, () => sendChecked("v1/anti-entropy", { method: "POST" }).then(poll)) },
    "Start anti-entropy repair on this node",
  );
  return {
    element: h(
      "div",
      { class: "stack" },
      h("div", { class: "page-action" }, repairButton),
      messages,
      verdictPanel,
      card("What one failure would stop", availabilityErrors, availabilityPanel),
      h("div", { class: "columns" }, card("Repair", repairPanel), hintsPanel),
      partitionsPanel,
    ),
    update({ cluster, safety }) {
      repairButton.disabled = !hasRole("admin");
      if (!safety) return show(verdictPanel, note("Waiting for the members …"));
      show(verdictPanel, verdictCard(safety, cluster.members));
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
