// The card that shows the progress of the current ring change.
/** @import {Change} from "./types.js" */
import { card, h, note } from "./dom.js";
import { describeChange, formatBytes, formatCount, formatDuration } from "./words.js";

/** @type {Record<string, string>} */
const STEP_DESCRIPTIONS = {
  waiting: "The change waits, and begins by itself once its members work. Requests use the old ring.",
  begin: "Step 1 of 2: the new replicas copy their data. Writes go to both old and new replicas.",
  switch: "Step 2 of 2: reads go to the new replicas, and the old replicas hand over their data.",
};

/** @param {Change} change */
export function progressCard(change) {
  const { progress } = change;
  const copiedCount = progress ? progress.copiesTotal - progress.copiesLeft : 0;
  // The total also counts replicas that only a larger N would use, so it is not the plan's number.
  const percent = progress?.copiesTotal ? Math.floor((100 * copiedCount) / progress.copiesTotal) : 100;
  return card(
    `In progress: ${describeChange(change)}`,
    h("p", {}, change.cancelled ? "The change was cancelled and is being undone." : STEP_DESCRIPTIONS[change.step]),
    h("progress", {
      "aria-label": "Replicas copied",
      max: progress?.copiesTotal || null,
      value: progress?.copiesTotal ? copiedCount : null,
    }),
    progress &&
      note(
        `${percent} % copied; ${formatCount(progress.keys, "key")}, ${formatBytes(progress.bytes)}. `,
        describeRemainingTime(change, progress.secondsLeft),
      ),
    change.waitsFor.map(({ member, to, silentSeconds, health, optional }) =>
      h(
        "p",
        { class: "warn" },
        `Waiting for ${member} to ${to.replace("-", " ")}. `,
        health ? "Its disk does not work." : `It has been unreachable for ${formatDuration(silentSeconds)}.`,
        ` The change continues once ${member} is back. Otherwise cancel the change`,
        change.kind === "remove" ? ", and remove all dead members together." : ".",
        optional && ` Only an unusually large N needs it, so "coterie continue --without ${member}" is possible.`,
      ),
    ),
  );
}

/** @param {Change} change @param {?number} seconds */
function describeRemainingTime(change, seconds) {
  if (change.waitsFor.length > 0) return "The change is blocked.";
  if (seconds === null) return "An estimate of the remaining time follows once the first replicas are copied.";
  return seconds > 0 ? `About ${formatDuration(seconds)} left.` : "The step ends when all members have reached it.";
}
