// How stale the checked reads were, as /v1/cluster/staleness reports it.
/** @import {Staleness, StalenessEstimate, StalenessRow} from "./types.js" */
import { card, note, table } from "./dom.js";
import { formatNumber, compareNames } from "./words.js";

/** The name of the row for the buckets that have found no room. */
const OTHER = "*";

/** @param {?number} millis */
function formatAge(millis) {
  if (millis === null) return "";
  return millis < 10_000 ? `${millis} ms` : `${Math.floor(millis / 1000)} s`;
}

/** @param {string} text @param {string[]} names */
const namesNote = (text, names) => names.length > 0 && note(`${text}: ${names.toSorted(compareNames).join(", ")}.`);

/** @param {StalenessRow} row */
const nameOf = (row) =>
  row.bucket === OTHER ? "Other buckets" : `${row.bucket}, R = ${row.r} ${row.trial ? "(trial)" : "(as sent)"}`;

/** @param {string} text @param {StalenessRow[]} rows @param {keyof StalenessEstimate} figure */
function figuresNote(text, rows, figure) {
  const parts = rows.flatMap((row) =>
    row.estimate[figure] ? `${formatNumber(row.estimate[figure])} in ${nameOf(row)}` : [],
  );
  return parts.length > 0 && note(`${text}: ${parts.join("; ")}.`);
}

/** @param {Staleness} staleness */
export function stalenessCard({ minutes, checkPercents, rows, notReporting, paused, restarted, regional }) {
  const cells = rows.map((row) => [
    nameOf(row),
    row.bucket === OTHER ? "" : row.w,
    row.checked,
    row.stale,
    row.unknown,
    `${formatNumber(row.atMostPercent)} %`,
    formatAge(row.oldestMissedMillis),
  ]);
  return card(
    "How stale are real reads?",
    rows.length > 0
      ? table("Staleness", ["Reads", "W", "Checked", "Stale", "Unknown", "At most", "Oldest missed write"], cells)
      : note("No read has been checked."),
    note(
      `The nodes have compared ${checkPercents.join(" % or ")} % of the reads of the last ${minutes} minutes `,
      `with all primaries${checkPercents.some((percent) => percent > 0 && percent < 100) ? ", and more where traffic is light" : ""}. `,
      "A trial shows what the same reads would have returned with another R.",
      regional && " Sloppy and local reads are compared only within their region.",
    ),
    figuresNote("Unknown, because enough nodes to acknowledge a write were silent", rows, "silentQuorum"),
    figuresNote("Unknown, because a primary of a sloppy bucket was silent", rows, "silentPrimary"),
    figuresNote("Unknown, because callers write with a weaker quorum than the bucket's", rows, "weakerWrite"),
    figuresNote("Further reads needed to show 99 % fresh", rows, "readsNeeded"),
    namesNote("Not reporting", notReporting),
    namesNote("Not checked while their N or W changes", paused),
    namesNote("Counted since their N or W has changed", restarted),
  );
}
