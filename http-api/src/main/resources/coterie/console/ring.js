// The ring: who holds each partition, how those replicas are, and where a key falls.
/** @import {PreferenceList, State, View} from "./types.js" */
import { json, pathOf, preferenceList } from "./api.js";
import { card, field, h, latest, note, options, show, svg, table } from "./dom.js";
import { progressCard } from "./progress.js";
import { bytes, colour, count, member, zoneColour } from "./words.js";

const SIZE = 400;
const BAND_RADIUS = 191;
const REPLICA_RADII = [172, 147, 122];
const SHOWN_KEYS = 24;

/** @type {Record<string, number>} */
const ARROWS = { ArrowRight: 1, ArrowUp: 1, ArrowLeft: -1, ArrowDown: -1 };

/** A partition's arc, clockwise from the top. @param {number} id @param {number} partitions @param {number} radius */
function arc(id, partitions, radius) {
  const gap = partitions > 256 ? 0 : Math.min(0.08, partitions / 800);
  const point = (/** @type {number} */ at) => {
    const angle = (2 * Math.PI * at) / partitions;
    return `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
  };
  const via = `A ${radius} ${radius} 0 0 1`;
  return `M ${point(id + gap)} ${via} ${point(id + 0.5)} ${via} ${point(id + 1 - gap)}`;
}

/** @param {State} state @param {number} id */
function partitionOf({ ring, safety }, id) {
  const { preferenceList: replicas = [], writesAlso = [] } = ring.partitions[id] ?? {};
  const { missing = [], unverified = [] } = safety?.partitions[id] ?? {};
  const stateOf = (/** @type {string} */ node) =>
    missing.includes(node) ? "missing" : unverified.includes(node) ? "unverified" : "";
  const sound = replicas.filter((node) => !stateOf(node)).length;
  const others = writesAlso.filter((node) => !replicas.includes(node));
  const health = sound === replicas.length ? "safe" : 2 * sound > replicas.length ? "degraded" : "at-risk";
  const words = [
    ...replicas.filter(stateOf).map((node) => `${node} is ${stateOf(node)}`),
    ...others.map((node) => `also written to ${node}`),
  ];
  if (!safety) return { replicas, stateOf, band: "quiet", words: ["waiting for its replicas"] };
  return { replicas, stateOf, band: others.length > 0 && health !== "at-risk" ? "moving" : health, words };
}

/** @param {State} state @param {boolean} byZone @param {(id: number) => void} point */
function arcs(state, byZone, point) {
  const zones = new Map(state.cluster.members.map((one) => [one.id, one.zone]));
  const paint = (/** @type {string} */ node) => (byZone ? zoneColour(zones.get(node)) : colour(node));
  const partitions = state.ring.partitions.length;
  return state.ring.partitions.map(({ id }) => {
    const { replicas, stateOf, band } = partitionOf(state, id);
    return svg(
      "g",
      { onpointerenter: () => point(id) },
      svg("path", { class: `band ${band}`, d: arc(id, partitions, BAND_RADIUS) }),
      replicas.map((node, place) =>
        svg("path", { class: `${paint(node)} ${stateOf(node)}`, d: arc(id, partitions, REPLICA_RADII[place] ?? 0) }),
      ),
      svg("path", { class: "target", d: arc(id, partitions, 151) }),
    );
  });
}

/** @param {State} state @param {boolean} byZone */
function members({ cluster, storage }, byZone) {
  const usages = new Map(storage?.nodes.map((node) => [node.id, node.storage]));
  const rows = cluster.members.map((one) => {
    const usage = usages.get(one.id);
    return [
      byZone ? one.id : member(one.id),
      h("bdi", { class: byZone && `member ${zoneColour(one.zone)}` }, one.zone),
      one.reachable ? one.state : h("span", { class: "bad" }, `${one.state}, unreachable`),
      one.partitions,
      one.weight,
      one.id === cluster.leader ? "leader" : one.voter ? "voter" : "non-voter",
      ...(usage
        ? [usage.version, usage.keys.toLocaleString("en"), bytes(usage.diskBytes), bytes(usage.freeBytes)]
        : ["–", "–", "–", "–"]),
    ];
  });
  const head = ["Member", "Zone", "State", "Partitions", "Weight", "Role in the metadata log"];
  return card(
    "Members",
    table("Members", [...head, "Version", "Keys", "Disk used", "Disk free"], rows),
    note("Keys counts the replicas of ordinary keys on each member, including deleted keys that are not yet purged."),
  );
}

/** @param {(id: number) => void} point */
function keyFinder(point) {
  const messages = h("div", { role: "alert" });
  const found = h("div", { role: "status" }, note("Type a key, or point at one of the bucket's keys."));
  const known = h("datalist", { id: "ring-buckets" });
  const keys = h("ul", { class: "keys" });
  const bucket = h("input", { list: known.id, oninput: list });
  /** @type {HTMLInputElement} */
  const key = h("input", { dir: "auto", oninput: () => key.value && locate(key.value) });
  const locating = latest(messages);
  const listing = latest(messages);
  /** @type {import("./types.js").Bucket[]} */
  let buckets = [];

  /** @param {string} name */
  function locate(name) {
    locating(
      () => preferenceList(bucket.value, name),
      (/** @type {PreferenceList} */ where) => {
        point(where.partition);
        show(
          found,
          h("p", {}, h("bdi", {}, name), ` is in partition ${where.partition}.`),
          h("p", {}, "Primaries: ", where.primaries.map(member)),
          h("p", {}, "Fallbacks: ", where.fallbacks.length > 0 ? where.fallbacks.map(member) : "none"),
        );
      },
    );
  }

  function list() {
    const chosen = buckets.find((one) => one.name === bucket.value);
    const button = (/** @type {string} */ name) =>
      h(
        "li",
        {},
        h(
          "button",
          { dir: "auto", onpointerenter: () => locate(name), onfocus: () => locate(name), onclick: () => locate(name) },
          name,
        ),
      );
    listing(
      async () => (chosen ? json(`${pathOf(chosen)}?limit=${SHOWN_KEYS}`) : { keys: [] }),
      (page) => show(keys, page.keys.map(button)),
    );
  }

  return {
    element: card(
      "Where is a key?",
      h("div", { class: "row" }, field("Bucket", bucket), known, field("Key", key)),
      keys,
      found,
      messages,
    ),
    opened: () =>
      buckets.length > 0
        ? list()
        : listing(
            () => json("v1/buckets"),
            (all) => {
              buckets = all.buckets;
              show(known, options([...new Set(buckets.map((one) => one.name))]));
              bucket.value ||= buckets[0]?.name ?? "carts";
              list();
            },
          ),
  };
}

/** @returns {View} */
export function ringView() {
  const partitions = svg("g");
  const pointer = svg("g", { "pointer-events": "none" });
  const drawing = svg(
    "svg",
    {
      class: "ring",
      viewBox: `${-SIZE / 2} ${-SIZE / 2} ${SIZE} ${SIZE}`,
      tabindex: 0,
      role: "slider",
      "aria-label": "Partition",
      "aria-valuemin": 0,
      onkeydown: step,
    },
    partitions,
    pointer,
  );
  const byZone = h("input", { type: "checkbox", oninput: draw });
  const change = h("div");
  const list = h("div");
  const finder = keyFinder(point);
  /** @type {State} */
  let state;
  let chosen = 0;

  /** @param {number} id */
  function point(id) {
    chosen = id;
    const all = state.ring.partitions.length;
    const { replicas, words } = partitionOf(state, id);
    const lines = words.length > 0 ? words : [`${count(replicas.length, "replica")}, all healthy`];
    drawing.setAttribute("aria-valuemax", String(all - 1));
    drawing.setAttribute("aria-valuenow", String(id));
    drawing.setAttribute("aria-valuetext", `Partition ${id}: ${replicas.join(", ")}; ${lines.join("; ")}`);
    show(
      pointer,
      svg("path", { class: "cursor", d: arc(id, all, 151) }),
      svg("text", { class: "quiet", y: -44 }, "partition"),
      svg("text", { class: "large", y: -14 }, id),
      svg("text", { y: 12 }, replicas.join(" · ")),
      lines.map((line, index) => svg("text", { class: "quiet", y: 34 + 17 * index }, line)),
    );
  }

  /** @param {KeyboardEvent} event */
  function step(event) {
    const all = state.ring.partitions.length;
    const by = { ...ARROWS, Home: -chosen, End: -chosen - 1 }[event.key];
    if (by === undefined) return;
    event.preventDefault();
    point((chosen + by + all) % all);
  }

  function draw() {
    show(partitions, arcs(state, byZone.checked, point));
    point(chosen);
    show(change, state.cluster.change && progressCard(state.cluster.change));
    show(list, members(state, byZone.checked));
  }

  const legend = note(
    "Each segment shows the replicas of one partition, with the first replica outermost. A missing replica is grey, and an unverified one is thin. The rim shows whether the partition is ",
    h("span", { class: "safe" }, "healthy"),
    ", ",
    h("span", { class: "degraded" }, "degraded"),
    " or ",
    h("span", { class: "at-risk" }, "at risk"),
    ", and is dashed while the partition moves. Point at a partition, or use the arrow keys.",
  );
  return {
    element: h(
      "div",
      { class: "stack" },
      change,
      list,
      h(
        "div",
        { class: "columns" },
        card("Partitions", drawing, legend, field("Colour by zone", byZone)),
        finder.element,
      ),
    ),
    opened: finder.opened,
    update(next) {
      state = next;
      draw();
    },
  };
}
