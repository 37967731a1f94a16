// What all nodes are doing. They only count; the rates and their short history are kept here.
/** @import {Counts, Load, View} from "./types.js" */
import { card, h, note, show, svg, table } from "./dom.js";
import { colour, duration, member, number } from "./words.js";

const KEPT_MILLIS = 300_000;
const LEAST_SHOWN_MILLIS = 30_000;
const [WIDTH, HEIGHT, LEFT, TOP, BOTTOM] = [560, 170, 46, 8, 22];

/**
 * One node between two polls. Latencies are NaN where it had no request.
 * @typedef {{at: number, reads: number, writes: number, requests: number, p50: number, p99: number, failures: number,
 *   overloaded: number, processor: number}} Rates
 */

/** By member; a null among its rates is a gap. @type {Map<string, {state: string, counts: ?Counts, rates: (?Rates)[]}>} */
const nodes = new Map();

/** Between the bounds of its bucket, as Prometheus does. @param {Counts} before @param {Counts} now @param {number} share */
function quantile(before, now, share) {
  const rank = share * (now.reads + now.writes - before.reads - before.writes);
  if (rank <= 0) return NaN;
  let lower = { millis: 0, requests: 0 };
  for (const [index, bucket] of now.latency.entries()) {
    const upper = { millis: bucket.millis, requests: bucket.requests - (before.latency[index]?.requests ?? 0) };
    if (upper.requests >= rank) {
      return (
        lower.millis + ((upper.millis - lower.millis) * (rank - lower.requests)) / (upper.requests - lower.requests)
      );
    }
    lower = upper;
  }
  return lower.millis;
}

/** @param {Counts} before @param {Counts} now @returns {Rates} */
function ratesOf(before, now) {
  const perSecond = (/** @type {Exclude<keyof Counts, "latency">} */ name) =>
    (1000 * (now[name] - before[name])) / (now.uptimeMillis - before.uptimeMillis);
  return {
    at: Date.now(),
    reads: perSecond("reads"),
    writes: perSecond("writes"),
    requests: perSecond("reads") + perSecond("writes"),
    p50: quantile(before, now, 0.5),
    p99: quantile(before, now, 0.99),
    failures: perSecond("quorumFailures"),
    overloaded: perSecond("overloaded"),
    processor: perSecond("processorMillis") / 10,
  };
}

/** Takes each poll's counts, whichever view is shown. @param {Load} load */
export function remember(load) {
  for (const id of nodes.keys()) if (!load.nodes.some((node) => node.id === id)) nodes.delete(id);
  for (const { id, state, load: counts } of load.nodes) {
    const { counts: before = null, rates = [] } = nodes.get(id) ?? {};
    if (before && counts?.uptimeMillis === before.uptimeMillis) continue;
    const goesOn = before && counts && counts.pid === before.pid && counts.uptimeMillis > before.uptimeMillis;
    const next = goesOn && ratesOf(before, counts);
    if (next && next.reads >= 0 && next.writes >= 0) rates.push(next);
    else if (rates.at(-1)) rates.push(null);
    while (rates.length > 0 && (rates[0]?.at ?? 0) < Date.now() - KEPT_MILLIS) rates.shift();
    nodes.set(id, { state, counts, rates });
  }
}

/** The next 1, 2 or 5 of a power of ten. @param {number} most */
function ceiling(most) {
  const power = 10 ** Math.floor(Math.log10(Math.max(most, 1)));
  return power * ([1, 2, 5].find((factor) => factor * power >= most) ?? 10);
}

/** @param {string} title @param {keyof Rates} name */
function chart(title, name) {
  const now = Date.now();
  const all = [...nodes.values()].flatMap((node) => node.rates).filter((one) => one !== null);
  const top = ceiling(all.reduce((most, one) => Math.max(most, one[name] || 0), 0));
  const span = all.reduce((most, one) => Math.max(most, now - one.at), LEAST_SHOWN_MILLIS);
  const y = (/** @type {number} */ value) => TOP + (HEIGHT - TOP - BOTTOM) * (1 - value / top);
  const point = (/** @type {?Rates} */ one) =>
    one && !Number.isNaN(one[name])
      ? `${(WIDTH - 2 - ((WIDTH - 2 - LEFT) * (now - one.at)) / span).toFixed(1)},${y(one[name]).toFixed(1)} `
      : "|";
  // Each line ends with its last point once more, so that a single point shows as a dot.
  const lines = [...nodes].flatMap(([id, { rates }]) =>
    rates
      .map(point)
      .join("")
      .split("|")
      .filter(Boolean)
      .map((points) => svg("polyline", { class: colour(id), points: points + points.trim().split(" ").at(-1) })),
  );
  return card(
    title,
    svg(
      "svg",
      {
        class: "chart",
        viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
        role: "img",
        "aria-label": `${title} of each node over time; the table has the latest values`,
      },
      [0, top / 2, top].map((value) => [
        svg("line", { x1: LEFT, x2: WIDTH, y1: y(value), y2: y(value) }),
        svg("text", { class: "quiet", x: LEFT - 6, y: y(value) + 4, "text-anchor": "end" }, number(value)),
      ]),
      svg("text", { class: "quiet", x: LEFT, y: HEIGHT - 4 }, `${duration(span / 1000)} ago`),
      svg("text", { class: "quiet", x: WIDTH, y: HEIGHT - 4, "text-anchor": "end" }, "now"),
      lines,
    ),
  );
}

/** @returns {View} */
export function loadView() {
  const element = h("div", { class: "stack" });
  const COLUMNS = /** @type {const} */ (["reads", "writes", "p50", "p99", "failures", "overloaded", "processor"]);
  return {
    element,
    update() {
      const rows = [...nodes].map(([id, { state, rates }]) => {
        const last = rates.at(-1);
        return [
          [member(id), state !== "ok" && h("span", { class: "bad" }, state)],
          ...COLUMNS.map((name) => (last && !Number.isNaN(last[name]) ? number(last[name]) : "–")),
        ];
      });
      const processes = new Set([...nodes.values()].map((node) => node.counts?.pid).filter(Boolean));
      show(
        element,
        card(
          "Current load",
          table(
            "Load",
            [
              "Node",
              "Reads/s",
              "Writes/s",
              "p50 latency (ms)",
              "p99 latency (ms)",
              "Quorum failures/s",
              "Rejected (429)/s",
              "CPU %",
            ],
            rows,
          ),
          note(
            "A request counts at the node that received it. 100% CPU is one core. ",
            processes.size === 1 &&
              nodes.size > 1 &&
              "Nodes that share a process, as in dev, each show the CPU time of the whole process.",
          ),
        ),
        h(
          "div",
          { class: "columns" },
          chart("Requests per second", "requests"),
          chart("p99 latency (ms)", "p99"),
          chart("Quorum failures per second", "failures"),
          chart("CPU (% of one core)", "processor"),
        ),
      );
    },
  };
}
