// Shortens the reasons for a large cluster's verdict, as `coterie status` does. An unrecognised reason is kept.
/** @import {Member, Safety} from "./types.js" */
import { compareNames, formatCount, sortedBy } from "./words.js";

/** Up to this many members, every reason and every holder of hints is shown. */
const MAX_DETAILED_MEMBERS = 5;

const REGION = /^The region .+ is unreachable\. /;
const HINTS = /^\S+ holds \d+ hints? for \S+\. Delivery /;

/** The hints of each holder and target, or in a large cluster their sum for each target. @param {Safety} safety */
export function hintBacklogs({ nodes }) {
  const backlogs = nodes.flatMap((node) => node.hints.map((backlog) => ({ ...backlog, holders: [node.id] })));
  if (nodes.length <= MAX_DETAILED_MEMBERS) return backlogs;
  return [...Map.groupBy(sortedBy(backlogs, "target"), (backlog) => backlog.target)].map(([target, parts]) => ({
    target,
    holders: parts.flatMap((part) => part.holders),
    hints: parts.reduce((sum, part) => sum + part.hints, 0),
    bytes: parts.reduce((sum, part) => sum + part.bytes, 0),
    oldestAgeSeconds: Math.max(...parts.map((part) => part.oldestAgeSeconds)),
  }));
}

/** @param {ReturnType<typeof hintBacklogs>[number]} backlog */
const describeHints = ({ holders, hints, target }) =>
  `${holders.length > 1 ? `${holders.length} members hold` : `${holders[0]} holds`} ${formatCount(hints, "hint")} ` +
  `for ${target}. Delivery is automatic once that member accepts writes.`;

/** The member that a reason calls unreachable, or "". @param {string} text */
const unreachableIn = (text) => /^(\S+) is unreachable\. /.exec(text)?.[1] ?? "";

/** The zones with several members, all of which are unreachable. @param {string[]} texts @param {Member[]} members */
function downZones(texts, members) {
  const unreachable = new Set(texts.map(unreachableIn));
  const hasRegions = new Set(members.map((member) => member.region)).size > 1;
  const zones = Map.groupBy(
    members.filter((member) => member.zone !== null && member.state !== "removed"),
    (member) => (hasRegions ? `${member.zone} of the region ${member.region}` : member.zone),
  );
  return [...zones]
    .map(([name, zone]) => ({ name, ids: zone.map((member) => member.id) }))
    .filter(({ ids }) => ids.length > 1 && ids.every((id) => unreachable.has(id)));
}

/** Sorts the list of members with which some reasons begin. @param {string} text */
const withSortedMembers = (text) =>
  text.replace(/^\S+(, [^\s,]+)+(?= (are|may) )/, (ids) => ids.split(", ").sort(compareNames).join(", "));

/** Describes each region or zone of a large cluster that is down. @param {Safety} safety @param {Member[]} members */
export function describeOutages({ reasons }, members) {
  if (members.length <= MAX_DETAILED_MEMBERS) return [];
  const texts = reasons.map((reason) => reason.text);
  return [
    ...texts.filter((text) => REGION.test(text)),
    ...downZones(texts, members).map(
      ({ name, ids }) =>
        `The zone ${name} is down: its ${ids.length} members are unreachable (${ids.join(", ")}). ` +
        "Restart them, or restore the network.",
    ),
  ];
}

/** @param {Safety} safety @param {Member[]} members */
export function summariseReasons(safety, members) {
  const texts = safety.reasons.map((reason) => withSortedMembers(reason.text));
  if (members.length <= MAX_DETAILED_MEMBERS) return texts;
  const inDownZones = downZones(texts, members).flatMap((zone) => zone.ids);
  const others = texts.filter((text) => !REGION.test(text) && !inDownZones.includes(unreachableIn(text)));
  // Reasons of one kind differ only in the member, numbers and plurals. They take the place of the first of them.
  const kinds = Map.groupBy(others, (text) => (HINTS.test(text) ? HINTS : text.replace(/^\S+|\d+|s\b/g, "")));
  return [
    ...describeOutages(safety, members),
    ...[...kinds].flatMap(([kind, group]) =>
      kind === HINTS ? hintBacklogs(safety).map(describeHints) : group.sort(compareNames),
    ),
  ];
}
