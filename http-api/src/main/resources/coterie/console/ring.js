// The Overview view: the members, each partition's replicas and their health, and a lookup of a key's partition.
/** @import {State, View} from "./types.js" */
import { fetchJson, literalKey, pathOf, fetchPreferenceList } from "./api.js";
import { card, field, h, latestOnlyLoader, note, options, show, svg, table } from "./dom.js";
import { isCutOff } from "./isolation.js";
import { progressCard } from "./progress.js";
import {
  COLOUR_COUNT,
  formatBytes,
  memberColour,
  formatCount,
  formatDuration,
  formatKey,
  memberLabel,
  memberState,
  zoneColour,
} from "./words.js";

const SIZE = 400;
const BAND_RADIUS = 191;
const REPLICA_RADII = [172, 147, 122];
const SHOWN_KEYS = 24;

/** @type {Record<string, number>} */
const ARROW_KEY_OFFSETS = { ArrowRight: 1, ArrowUp: 1, ArrowLeft: -1, ArrowDown: -1 };

/**
 * Returns the SVG path of a partition's arc. Partitions run clockwise from the top.
 * @param {number} id
 * @param {number} partitionCount
 * @param {number} radius
 */
function arcPath(id, partitionCount, radius) {
  const gap = partitionCount > 256 ? 0 : Math.min(0.08, partitionCount / 800);
  const pointAt = (/** @type {number} */ position) => {
    const angle = (2 * Math.PI * position) / partitionCount;
    return `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
  };
  const arcCommand = `A ${radius} ${radius} 0 0 1`;
  return `M ${pointAt(id + gap)} ${arcCommand} ${pointAt(id + 0.5)} ${arcCommand} ${pointAt(id + 1 - gap)}`;
}

/** @param {State} state @param {number} id */
function partitionStatus({ ring, safety }, id) {
  const { preferenceList: replicas = [], writesAlso = [] } = ring.partitions[id] ?? {};
  const { missing = [], unverified = [] } = safety?.partitions[id] ?? {};
  const stateOf = (/** @type {string} */ node) =>
    missing.includes(node) ? "missing" : unverified.includes(node) ? "unverified" : "";
  const healthyCount = replicas.filter((node) => !stateOf(node)).length;
  const extraWriteTargets = writesAlso.filter((node) => !replicas.includes(node));
  const health =
    healthyCount === replicas.length ? "safe" : 2 * healthyCount > replicas.length ? "degraded" : "at-risk";
  const statusLines = [
    ...replicas.filter(stateOf).map((node) => `${node} is ${stateOf(node)}`),
    ...extraWriteTargets.map((node) => `also written to ${node}`),
  ];
  if (!safety) return { replicas, stateOf, band: "quiet", statusLines: ["state unknown"] };
  return {
    replicas,
    stateOf,
    band: extraWriteTargets.length > 0 && health !== "at-risk" ? "moving" : health,
    statusLines,
  };
}

/** @param {State} state @param {boolean} byZone @param {(id: number) => void} onSelectPartition */
function partitionArcs(state, byZone, onSelectPartition) {
  const zones = new Map(state.cluster.members.map((member) => [member.id, member.zone]));
  const colourOf = (/** @type {string} */ node) => (byZone ? zoneColour(zones.get(node)) : memberColour(node));
  const partitionCount = state.ring.partitions.length;
  return state.ring.partitions.map(({ id }) => {
    const { replicas, stateOf, band } = partitionStatus(state, id);
    return svg(
      "g",
      { onpointerenter: () => onSelectPartition(id) },
      svg("path", { class: `band ${band}`, d: arcPath(id, partitionCount, BAND_RADIUS) }),
      replicas.map((node, index) =>
        svg("path", {
          class: `${colourOf(node)} ${stateOf(node)}`,
          d: arcPath(id, partitionCount, REPLICA_RADII[index] ?? 0),
        }),
      ),
      svg("path", { class: "target", d: arcPath(id, partitionCount, 151) }),
    );
  });
}

/** @param {import("./types.js").Region} region */
function describeLag({ lagSeconds, lagKnown }) {
  if (!lagSeconds) return lagKnown ? "none" : "unknown";
  return h("span", { class: "warn" }, `${lagKnown ? "" : "at least "}${formatDuration(lagSeconds)}`);
}

/** @param {import("./types.js").Region[]} regions */
function regionsCard(regions) {
  const rows = regions.map((region) => [
    region.oldest ? `${region.name} (oldest)` : region.name,
    h("span", { class: region.reachable < region.members && "bad" }, `${region.reachable} of ${region.members}`),
    region.voters,
    describeLag(region),
    formatDuration(region.oldestHintSeconds),
    region.neverRepaired > 0 ? "not since startup" : formatDuration(region.oldestRepairSeconds),
  ]);
  return card(
    "Regions",
    table("Regions", ["Region", "Reachable members", "Voters", "Lag", "Oldest hint", "Oldest repair"], rows),
    note("Each region stores every ordinary key. The ring shows the replicas that strict requests use."),
  );
}

/** @param {State} state @param {boolean} byZone */
function membersCard(state, byZone) {
  const { cluster, safety, storage } = state;
  const hasRegions = new Set(cluster.members.map((member) => member.region)).size > 1;
  const usages = new Map(storage?.nodes.map((node) => [node.id, node.storage]));
  const rows = cluster.members.map((member) => {
    const usage = usages.get(member.id);
    return [
      byZone ? member.id : memberLabel(member.id),
      ...(hasRegions ? [member.region] : []),
      h("bdi", { class: byZone && `member ${zoneColour(member.zone)}` }, member.zone),
      memberState(member),
      member.partitions,
      member.weight,
      member.id === cluster.leader ? "leader" : member.voter ? "voter" : "non-voter",
      ...(usage
        ? [usage.version, usage.keys.toLocaleString("en"), formatBytes(usage.diskBytes), formatBytes(usage.freeBytes)]
        : ["–", "–", "–", "–"]),
    ];
  });
  const headers = ["Zone", "State", "Partitions", "Weight", "Role in the metadata log"];
  return card(
    "Members",
    !isCutOff(state) &&
      safety?.summary
        ?.filter(({ kind }) => kind === "unreachable-region" || kind === "unreachable-zone")
        .map(({ text }) => h("p", { class: "bad" }, text)),
    table(
      "Members",
      ["Member", ...(hasRegions ? ["Region"] : []), ...headers, "Version", "Keys", "Disk used", "Disk free"],
      rows,
    ),
    note("Keys counts the replicas of ordinary keys on each member, including deleted keys that are not yet purged."),
  );
}

/** @param {(id: number) => void} onSelectPartition */
function keyFinder(onSelectPartition) {
  const messages = h("div", { role: "alert" });
  const prompt = () => note("Type a key, or point at one of the bucket's keys.");
  const locationPanel = h("div", { role: "status" }, prompt());
  const listMessages = h("div", { role: "alert" });
  const bucketSuggestions = h("datalist", { id: "ring-buckets" });
  const keyList = h("ul", { class: "keys" });
  const bucketInput = h("input", { list: bucketSuggestions.id, oninput: () => (listKeys(), locateKey(locatedKey)) });
  /** @type {HTMLInputElement} */
  const keyInput = h("input", { dir: "auto", oninput: () => locateKey(literalKey(keyInput.value)) });
  const locationLoader = latestOnlyLoader(messages, locationPanel);
  const listLoader = latestOnlyLoader(listMessages, keyList);
  /** @type {import("./types.js").Bucket[]} */
  let buckets = [];
  let locatedKey = "";

  /** @param {string} name */
  function locateKey(name) {
    const bucket = bucketInput.value;
    locatedKey = name;
    locationLoader(
      async () => (bucket && name ? fetchPreferenceList(bucket, name) : null),
      (preferenceList) => {
        if (!preferenceList) return show(locationPanel, prompt());
        onSelectPartition(preferenceList.partition);
        show(
          locationPanel,
          h("p", {}, h("bdi", {}, formatKey(name)), ` is in partition ${preferenceList.partition}.`),
          h("p", {}, "Primaries: ", preferenceList.primaries.map(memberLabel)),
          h(
            "p",
            {},
            "Fallbacks: ",
            preferenceList.fallbacks.length > 0 ? preferenceList.fallbacks.map(memberLabel) : "none",
          ),
        );
      },
    );
  }

  function listKeys() {
    const selectedBucket = buckets.find((bucket) => bucket.name === bucketInput.value);
    const button = (/** @type {string} */ name) =>
      h(
        "li",
        {},
        h(
          "button",
          {
            dir: "auto",
            onpointerenter: () => locateKey(name),
            onfocus: () => locateKey(name),
            onclick: () => locateKey(name),
          },
          formatKey(name),
        ),
      );
    listLoader(
      async () => (selectedBucket ? fetchJson(`${pathOf(selectedBucket)}?limit=${SHOWN_KEYS}`) : { keys: [] }),
      (page) => show(keyList, page.keys.map(button)),
    );
  }

  return {
    element: card(
      "Where is a key?",
      h("div", { class: "row" }, field("Bucket", bucketInput), bucketSuggestions, field("Key", keyInput)),
      keyList,
      locationPanel,
      messages,
      listMessages,
    ),
    onOpen: () =>
      buckets.length > 0
        ? listKeys()
        : listLoader(
            () => fetchJson("v1/buckets"),
            (response) => {
              buckets = response.buckets;
              show(bucketSuggestions, options([...new Set(buckets.map((bucket) => bucket.name))]));
              bucketInput.value ||= buckets[0]?.name ?? "carts";
              listKeys();
            },
          ),
  };
}

/** @returns {View} */
export function ringView() {
  const arcsGroup = svg("g");
  const selectionGroup = svg("g", { "pointer-events": "none" });
  const ringSvg = svg(
    "svg",
    {
      class: "ring",
      viewBox: `${-SIZE / 2} ${-SIZE / 2} ${SIZE} ${SIZE}`,
      tabindex: 0,
      role: "slider",
      "aria-label": "Partition",
      "aria-valuemin": 0,
      onkeydown: onKeyDown,
    },
    arcsGroup,
    selectionGroup,
  );
  const byZoneCheckbox = h("input", { type: "checkbox", oninput: render });
  const progressPanel = h("div");
  const membersPanel = h("div", { class: "stack all-rows" });
  const finder = keyFinder(selectPartition);
  /** @type {State} */
  let state;
  let selectedPartition = 0;

  /** @param {number} id */
  function selectPartition(id) {
    selectedPartition = id;
    const partitionCount = state.ring.partitions.length;
    const { replicas, statusLines } = partitionStatus(state, id);
    const lines = statusLines.length > 0 ? statusLines : [`${formatCount(replicas.length, "replica")}, all healthy`];
    ringSvg.setAttribute("aria-valuemax", String(partitionCount - 1));
    ringSvg.setAttribute("aria-valuenow", String(id));
    ringSvg.setAttribute("aria-valuetext", `Partition ${id}: ${replicas.join(", ")}; ${lines.join("; ")}`);
    show(
      selectionGroup,
      svg("path", { class: "cursor", d: arcPath(id, partitionCount, 151) }),
      svg("text", { class: "quiet", y: -44 }, "partition"),
      svg("text", { class: "large", y: -14 }, id),
      svg("text", { y: 12 }, replicas.join(" · ")),
      lines.map((line, index) => svg("text", { class: "quiet", y: 34 + 17 * index }, line)),
    );
  }

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    const partitionCount = state.ring.partitions.length;
    const offset = { ...ARROW_KEY_OFFSETS, Home: -selectedPartition, End: -selectedPartition - 1 }[event.key];
    if (offset === undefined) return;
    event.preventDefault();
    selectPartition((selectedPartition + offset + partitionCount) % partitionCount);
  }

  function render() {
    show(arcsGroup, partitionArcs(state, byZoneCheckbox.checked, selectPartition));
    selectPartition(selectedPartition);
    show(progressPanel, state.cluster.change && progressCard(state.cluster.change));
    const regions = state.safety?.regions ?? [];
    show(membersPanel, regions.length > 1 && regionsCard(regions), membersCard(state, byZoneCheckbox.checked));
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
      { class: "columns overview" },
      card("Partitions", ringSvg, legend, field("Colour by zone", byZoneCheckbox)),
      h("div", { class: "stack" }, finder.element, progressPanel, membersPanel),
    ),
    onOpen: finder.onOpen,
    update(newState) {
      if (!state) {
        // Members would share colours.
        const { members } = newState.cluster;
        byZoneCheckbox.checked = members.length > COLOUR_COUNT && new Set(members.map(({ zone }) => zone)).size > 1;
      }
      state = newState;
      render();
    },
  };
}
