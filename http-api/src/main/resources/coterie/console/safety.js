// Is my data safe? One answer, then why.
/** @import {Partition, Round, Safety, Verdict, View} from "./types.js" */
import { call, may } from "./api.js";
import { action, card, h, note, show, table } from "./dom.js";
import { bytes, count, duration, member } from "./words.js";

/** @type {Record<Verdict, string>} */
const MEANINGS = {
  safe: "Your data is safe.",
  unknown: "It is not known whether your data is safe.",
  degraded: "Your data has less redundancy than usual, but every key has a majority of healthy replicas.",
  "at-risk": "Your data is at risk: some keys have too few healthy replicas.",
};

/** The most serious cause and its remedy, then what it means, then the other causes. @param {Safety} safety */
function summary({ verdict, reasons }) {
  const others = verdict === "safe" ? reasons : reasons.slice(1);
  const headline = verdict === "safe" ? "Every replica is reachable and verified." : reasons[0]?.text;
  return card(
    h("span", { class: `answer ${verdict}` }, headline),
    h("p", {}, MEANINGS[verdict]),
    others.length > 0 &&
      h(
        "ul",
        {},
        others.map((reason) => h("li", {}, reason.text)),
      ),
  );
}

/** @param {?Round} round */
function repair(round) {
  if (!round) return "";
  if (round.round === 0) return "no round yet";
  const stage = round.running ? `${round.exchangesDone} of ${round.exchangesTotal} compared` : "done";
  return `round ${round.round}: ${stage}, ${count(round.keysRepaired, "key")} repaired`;
}

/** @param {Safety} safety */
function hints(safety) {
  const rows = safety.nodes.flatMap((node) =>
    node.hints.map((kept) => [
      member(kept.target),
      member(node.id),
      kept.hints,
      bytes(kept.bytes),
      duration(kept.oldestAgeSeconds),
    ]),
  );
  return card(
    "Hints",
    rows.length > 0
      ? table("Hints", ["Target", "Held by", "Hints", "Size", "Age of the oldest"], rows)
      : note("No hints are pending."),
  );
}

/** Writes ascending numbers with runs shortened, such as "0–3, 7". @param {number[]} ids */
function ranges(ids) {
  const runs = Map.groupBy(ids, (id, index) => id - index);
  return [...runs.values()].map((run) => (run.length > 1 ? `${run[0]}–${run.at(-1)}` : run[0])).join(", ");
}

/** @param {Partition} partition */
const stateOf = ({ missing, unverified }) =>
  [
    ...missing.toSorted().map((id) => `${id} is missing`),
    ...unverified.toSorted().map((id) => `${id} is unverified`),
  ].join(", ");

/** @param {Partition[]} group */
function oldestComparison(group) {
  const oldest = Math.min(...group.map((one) => (one.comparedAt ? Date.parse(one.comparedAt) : 0)));
  return oldest > 0 ? new Date(oldest).toLocaleString() : "not since startup or ring change";
}

/** @param {Partition[]} all */
function partitions(all) {
  const faults = (/** @type {Partition} */ one) => one.missing.length + one.unverified.length;
  const groups = Map.groupBy(
    all.toSorted((one, other) => faults(other) - faults(one)),
    stateOf,
  );
  const rows = [...groups].map(([state, group]) => [
    h("span", { class: state ? "warn" : "good" }, state || "All replicas are healthy"),
    group.length,
    ranges(group.map((one) => one.id)),
    oldestComparison(group),
  ]);
  return card(
    "Partitions by state",
    table("Partitions", ["State", "Count", "Partitions", "Last full comparison"], rows),
  );
}

/** @param {() => Promise<void>} poll @returns {View} */
export function safetyView(poll) {
  const answer = h("div");
  const members = h("div");
  const kept = h("div");
  const all = h("div");
  const messages = h("div", { role: "alert" });
  const compare = h(
    "button",
    { onclick: action(messages, () => call("v1/anti-entropy", { method: "POST" }).then(poll)) },
    "Start anti-entropy repair on this node",
  );
  return {
    element: h(
      "div",
      { class: "stack" },
      answer,
      h("div", { class: "columns" }, card("Repair", members, h("p", {}, compare), messages), kept),
      all,
    ),
    update({ safety }) {
      compare.disabled = !may("admin");
      if (!safety) return show(answer, note("Waiting for the members …"));
      show(answer, summary(safety));
      show(
        members,
        table(
          "Repair",
          ["Member", "Responding", "Anti-entropy repair"],
          safety.nodes.map((node) => [
            member(node.id),
            node.state === "ok" ? "yes" : h("span", { class: "bad" }, node.state),
            repair(node.antiEntropy),
          ]),
        ),
      );
      show(kept, hints(safety));
      show(all, partitions(safety.partitions));
    },
  };
}
