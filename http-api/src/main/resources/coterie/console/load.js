// The Load view. Nodes report only cumulative counters; this module computes rates and keeps a short history of them.
/** @import {LoadCounters, Load, ClusterUsage, View} from "./types.js" */
import { fetchJson } from "./api.js";
import { card, h, latestOnlyLoader, note, show, svg, table } from "./dom.js";
import { bucketsCard, callersCard, hotKeysCard, repeatsAReport, slowedCard } from "./usage.js";
import { memberColour, formatDuration, memberLabel, formatNumber, compareNames } from "./words.js";

const HISTORY_MILLIS = 300_000;
const MIN_CHART_SPAN_MILLIS = 30_000;
const [WIDTH, HEIGHT, LEFT_MARGIN, TOP_MARGIN, BOTTOM_MARGIN] = [560, 170, 46, 8, 22];

/**
 * One node's load between two polls. Latencies are in milliseconds, and NaN if the node received no requests.
 * @typedef {{timeMillis: number, reads: number, writes: number, requests: number, p50: number, p99: number,
 *   failures: number, overloaded: number, cpuPercent: number}} Rates
 */

/**
 * Keyed by node id. A null in `rates` marks a gap in the history.
 * @type {Map<string, {state: string, counts: ?LoadCounters, rates: (?Rates)[]}>}
 */
const historyByNode = new Map();

/**
 * Interpolates linearly within a histogram bucket, as Prometheus does.
 * @param {LoadCounters} previous
 * @param {LoadCounters} current
 * @param {number} fraction
 */
function latencyQuantile(previous, current, fraction) {
  const rank = fraction * (current.reads + current.writes - previous.reads - previous.writes);
  if (rank <= 0) return NaN;
  let lower = { millis: 0, requests: 0 };
  for (const [index, bucket] of current.latency.entries()) {
    const upper = { millis: bucket.millis, requests: bucket.requests - (previous.latency[index]?.requests ?? 0) };
    if (upper.requests >= rank) {
      return (
        lower.millis + ((upper.millis - lower.millis) * (rank - lower.requests)) / (upper.requests - lower.requests)
      );
    }
    lower = upper;
  }
  return lower.millis;
}

/** @param {LoadCounters} previous @param {LoadCounters} current @returns {Rates} */
function ratesBetween(previous, current) {
  const perSecond = (/** @type {Exclude<keyof LoadCounters, "latency">} */ metric) =>
    (1000 * (current[metric] - previous[metric])) / (current.uptimeMillis - previous.uptimeMillis);
  return {
    timeMillis: Date.now(),
    reads: perSecond("reads"),
    writes: perSecond("writes"),
    requests: perSecond("reads") + perSecond("writes"),
    p50: latencyQuantile(previous, current, 0.5),
    p99: latencyQuantile(previous, current, 0.99),
    failures: perSecond("quorumFailures"),
    overloaded: perSecond("overloaded"),
    cpuPercent: perSecond("processorMillis") / 10,
  };
}

/** Called after every poll, even while another view is visible. @param {?Load} report null if there is none */
export function recordLoad(report) {
  const load = report ?? { nodes: [...historyByNode.keys()].map((id) => ({ id, state: "unknown", load: null })) };
  for (const id of historyByNode.keys()) if (!load.nodes.some((node) => node.id === id)) historyByNode.delete(id);
  for (const { id, state, load: counts } of load.nodes) {
    const { counts: previous = null, rates = [] } = historyByNode.get(id) ?? {};
    if (previous && counts?.uptimeMillis === previous.uptimeMillis) continue;
    const isSameProcess =
      previous && counts && counts.pid === previous.pid && counts.uptimeMillis > previous.uptimeMillis;
    const newRates = isSameProcess && ratesBetween(previous, counts);
    if (newRates && newRates.reads >= 0 && newRates.writes >= 0) rates.push(newRates);
    else if (rates.at(-1)) rates.push(null);
    while (rates.length > 0 && (rates[0]?.timeMillis ?? 0) < Date.now() - HISTORY_MILLIS) rates.shift();
    historyByNode.set(id, { state, counts, rates });
  }
}

/** Rounds up to 1, 2 or 5 times a power of ten. @param {number} maximum */
function axisMaximum(maximum) {
  const power = 10 ** Math.floor(Math.log10(Math.max(maximum, 1)));
  return power * ([1, 2, 5].find((factor) => factor * power >= maximum) ?? 10);
}

/** @param {string} title @param {keyof Rates} metric */
function chart(title, metric) {
  const now = Date.now();
  const samples = [...historyByNode.values()].flatMap((node) => node.rates).filter((sample) => sample !== null);
  const yMaximum = axisMaximum(samples.reduce((maximum, sample) => Math.max(maximum, sample[metric] || 0), 0));
  const spanMillis = samples.reduce(
    (maximum, sample) => Math.max(maximum, now - sample.timeMillis),
    MIN_CHART_SPAN_MILLIS,
  );
  const y = (/** @type {number} */ value) =>
    TOP_MARGIN + (HEIGHT - TOP_MARGIN - BOTTOM_MARGIN) * (1 - value / yMaximum);
  const point = (/** @type {?Rates} */ sample) =>
    sample && !Number.isNaN(sample[metric])
      ? `${(WIDTH - 2 - ((WIDTH - 2 - LEFT_MARGIN) * (now - sample.timeMillis)) / spanMillis).toFixed(1)},${y(sample[metric]).toFixed(1)} `
      : "|";
  // Each line repeats its last point, so that a single point shows as a dot.
  const lines = [...historyByNode].flatMap(([id, { rates }]) =>
    rates
      .map(point)
      .join("")
      .split("|")
      .filter(Boolean)
      .map((points) =>
        svg(
          "polyline",
          { class: memberColour(id), points: points + points.trim().split(" ").at(-1) },
          svg("title", {}, id),
        ),
      ),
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
      [0, yMaximum / 2, yMaximum].map((value) => [
        svg("line", { x1: LEFT_MARGIN, x2: WIDTH, y1: y(value), y2: y(value) }),
        svg("text", { class: "quiet", x: LEFT_MARGIN - 6, y: y(value) + 4, "text-anchor": "end" }, formatNumber(value)),
      ]),
      svg("text", { class: "quiet", x: LEFT_MARGIN, y: HEIGHT - 4 }, `${formatDuration(spanMillis / 1000)} ago`),
      svg("text", { class: "quiet", x: WIDTH, y: HEIGHT - 4, "text-anchor": "end" }, "now"),
      lines,
    ),
  );
}

/** @returns {View} */
export function loadView() {
  const nodesPanel = h("div", { class: "stack load reflow" });
  const usageErrors = h("div");
  const usagePanel = h("div", { class: "stack load reflow" });
  const usageLoader = latestOnlyLoader(usageErrors, usagePanel);
  /** @type {?ClusterUsage} */
  let earlierUsage = null;
  const COLUMNS = /** @type {const} */ (["reads", "writes", "p50", "p99", "failures", "overloaded", "cpuPercent"]);
  return {
    element: h("div", { class: "stack" }, nodesPanel, usageErrors, usagePanel),
    onOpen() {
      earlierUsage = null;
    },
    update() {
      usageLoader(
        () => fetchJson("v1/cluster/usage"),
        (/** @type {ClusterUsage} */ usage) => {
          if (repeatsAReport(earlierUsage, usage)) return;
          show(
            usagePanel,
            slowedCard(earlierUsage, usage),
            bucketsCard(earlierUsage, usage),
            callersCard(earlierUsage, usage),
            hotKeysCard(usage),
          );
          earlierUsage = usage;
        },
      );
      const rows = [...historyByNode]
        .sort(([id], [otherId]) => compareNames(id, otherId))
        .map(([id, { state, rates }]) => {
          const latestRates = rates.at(-1);
          return [
            [memberLabel(id), state !== "ok" && h("span", { class: "bad" }, state)],
            ...COLUMNS.map((metric) =>
              latestRates && !Number.isNaN(latestRates[metric]) ? formatNumber(latestRates[metric]) : "–",
            ),
          ];
        });
      const processIds = new Set([...historyByNode.values()].map((node) => node.counts?.pid).filter(Boolean));
      show(
        nodesPanel,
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
            processIds.size === 1 &&
              historyByNode.size > 1 &&
              "Nodes that share a process, as in dev, each show the CPU time of the whole process.",
          ),
        ),
        h(
          "div",
          { class: "columns" },
          chart("Requests per second", "requests"),
          chart("p99 latency (ms)", "p99"),
          chart("Quorum failures per second", "failures"),
          chart("CPU (% of one core)", "cpuPercent"),
        ),
      );
    },
  };
}
