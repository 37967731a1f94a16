// Is my data safe? One answer, then why.
/** @import {Partition, Round, Safety, Verdict, View} from "./types.js" */
import { call, may } from "./api.js";
import { action, card, h, note, show, table } from "./dom.js";
import { bytes, count, duration, member } from "./words.js";

/** @type {Record<Verdict, string>} */
const ANSWERS = {
  safe: "Yes. Every replica is there and verified.",
  unknown: "Not known. A member does not say how it is.",
  degraded: "Yes, with less to spare. Every key has a majority of sound replicas.",
  "at-risk": "No. Some keys have too few sound replicas.",
};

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
      ? table("Hints", ["For", "Kept by", "Writes", "Size", "Oldest"], rows)
      : note("No write waits for a replica."),
  );
}

/** @param {Partition[]} all */
function partitions(all) {
  const trouble = (/** @type {Partition} */ one) => one.missing.length + one.unverified.length;
  const rows = all
    .toSorted((one, other) => trouble(other) - trouble(one))
    .map((one) => [
      one.id,
      one.replicas.map(member),
      h("span", { class: "bad" }, one.missing.join(", ")),
      h("span", { class: "warn" }, one.unverified.join(", ")),
      one.comparedAt
        ? h("time", { datetime: one.comparedAt }, new Date(one.comparedAt).toLocaleString())
        : "not since the start",
    ]);
  return card(
    "Partitions, the worst first",
    table("Partitions", ["Partition", "Replicas", "Missing", "Unverified", "Last seen equal"], rows),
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
    "Compare this node's replicas now",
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
      if (!safety) return show(answer, note("Asking the members …"));
      show(
        answer,
        card(
          h("span", { class: `answer ${safety.verdict}` }, ANSWERS[safety.verdict]),
          safety.reasons.length > 0 &&
            h(
              "ul",
              {},
              safety.reasons.map((reason) => h("li", {}, reason.text)),
            ),
        ),
      );
      show(
        members,
        table(
          "Repair",
          ["Member", "Answers", "Anti-entropy"],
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
