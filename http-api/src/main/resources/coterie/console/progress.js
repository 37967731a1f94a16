// The change of the ring that is under way.
/** @import {Change} from "./types.js" */
import { card, h, note } from "./dom.js";
import { bytes, count, duration } from "./words.js";

/** @type {Record<string, string>} */
const STEPS = {
  begin: "Step 1 of 2: the new replicas copy what they lack. Writes go to old and new ones.",
  switch: "Step 2 of 2: reads go to the new replicas, and the old ones hand over.",
};

/** @param {Change} change @param {import("./dom.js").Content} [controls] */
export function progressCard(change, controls) {
  const { progress } = change;
  const made = progress ? progress.copiesTotal - progress.copiesLeft : 0;
  return card(
    `Under way: ${change.kind} ${change.member}${change.by ? ` by ${change.by}` : ""}`,
    h("p", {}, change.cancelled ? "It was cancelled, and is being undone." : STEPS[change.step]),
    h("progress", {
      "aria-label": "Replicas made",
      max: progress?.copiesTotal || null,
      value: progress?.copiesTotal ? made : null,
    }),
    progress &&
      note(
        `${made} of ${count(progress.copiesTotal, "replica")} made; ${count(progress.keys, "key")}, ${bytes(progress.bytes)}. `,
        timeLeft(change, progress.secondsLeft),
      ),
    change.waitsFor.map(({ member, to, silentSeconds }) =>
      h(
        "p",
        { class: "warn" },
        `Waits for ${member} to ${to.replace("-", " ")}; it is out of reach for ${duration(silentSeconds)}.`,
      ),
    ),
    controls,
  );
}

/** @param {Change} change @param {?number} seconds */
function timeLeft(change, seconds) {
  if (change.waitsFor.length > 0) return "It cannot end while it waits.";
  if (seconds === null) return "How long it takes is known once the first replicas are made.";
  return seconds > 0 ? `About ${duration(seconds)} left.` : "It ends once all members have come to this step.";
}
