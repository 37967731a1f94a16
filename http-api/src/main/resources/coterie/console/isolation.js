// Recognises a node that is cut off. It cannot tell whether the members that it does not reach are down.
/** @import {Cluster} from "./types.js" */
import { h } from "./dom.js";

const MAX_LINKS = 5;

/**
 * Whether the serving node reaches neither most voters nor another leader, and so can change nothing.
 * @param {Cluster} cluster
 */
export function isCutOff({ members, leader, self }) {
  const voters = members.filter((member) => member.voter);
  const reachesLeader = members.some((member) => member.id === leader && member.id !== self && member.reachable);
  return voters.length > 0 && !reachesLeader && 2 * voters.filter((voter) => voter.reachable).length <= voters.length;
}

/** @param {Cluster} cluster */
export const cutOffHeadline = ({ self }) => `This node, ${self}, is cut off from most of the cluster.`;

/** Links to the consoles of other members. @param {Cluster["members"]} members */
export function consoleLinks(members) {
  const links = members
    .filter((member) => member.http)
    .slice(0, MAX_LINKS)
    .map(({ id, http }, index) => [index > 0 && ", ", h("a", { href: `${location.protocol}//${http}/#safety` }, id)]);
  return links.length > 0 && h("span", {}, "Ask another member: ", links, ". ");
}

/** @param {Cluster} cluster */
export const cutOffAdvice = ({ members }) =>
  h(
    "span",
    {},
    "It cannot tell whether the others are running. ",
    consoleLinks(members.filter((member) => !member.reachable)),
    "If they respond, restore the network. Otherwise restart them.",
  );
