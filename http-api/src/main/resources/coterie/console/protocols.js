// The sequence charts of `coterie protocol`, step by step.
/** @import {Play, PlayStep, View} from "./types.js" */
import { json } from "./api.js";
import { card, field, h, latest, note, options, show, svg } from "./dom.js";

const [LANE, ROW, TIP] = [52, 26, 6];

/** @param {Play} play @param {string} lane */
const x = (play, lane) => LANE * (play.lanes.indexOf(lane) + 0.5);

/** @param {Play} play @param {import("./dom.js").Content[]} content */
const lanes = (play, ...content) =>
  svg("svg", { class: "lanes", width: LANE * play.lanes.length, height: ROW, "aria-hidden": "true" }, ...content);

/** @param {Play} play @param {PlayStep} step */
function mark(play, { from, to, lost }) {
  const y = ROW / 2;
  if (!play.lanes.includes(from)) return svg("path", { class: "all", d: `M 0 ${y} H ${LANE * play.lanes.length}` });
  if (to === null) return svg("circle", { cx: x(play, from), cy: y, r: 4 });
  const tip = x(play, to);
  const back = TIP * Math.sign(x(play, from) - tip);
  const head = lost
    ? `M ${tip + back} ${y - 5} l ${2 * back} 10 m 0 -10 l ${-2 * back} 10`
    : `M ${tip + back} ${y - 5} L ${tip} ${y} l ${back} 5`;
  return svg(
    "g",
    { class: lost ? "bad" : "message" },
    svg("path", { class: lost && "lost", d: `M ${x(play, from)} ${y} H ${lost ? tip + 2 * back : tip}` }),
    svg("path", { d: head }),
  );
}

/** @param {PlayStep} step */
const who = ({ from, to, lost }) => (to === null ? from : `${from} to ${to}${lost ? ", lost" : ""}`);

/** @param {Play} play @param {number} shown */
function chart(play, shown) {
  const lines = () =>
    play.lanes.map((lane) => svg("line", { class: "lane", x1: x(play, lane), x2: x(play, lane), y2: ROW }));
  const names = play.lanes.map((lane) => svg("text", { x: x(play, lane), y: 18 }, lane));
  const row = (/** @type {PlayStep} */ step, /** @type {number} */ index) =>
    h(
      "tr",
      { "aria-current": index === shown - 1 && "step" },
      h("td", {}, step.millis || index + 1),
      h("td", {}, lanes(play, lines(), mark(play, step)), h("span", { class: "unseen" }, who(step))),
      h("td", {}, step.text),
    );
  return h(
    "table",
    { class: "play" },
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        h("th", {}, play.steps[0]?.millis ? "ms" : "Step"),
        h("th", {}, lanes(play, names), h("span", { class: "unseen" }, "Sender and receiver")),
        h("th", {}, "Event"),
      ),
    ),
    h("tbody", {}, play.steps.slice(0, shown).map(row)),
  );
}

/** @returns {View} */
export function protocolsView() {
  const messages = h("div", { role: "alert" });
  const about = h("div");
  const current = h("div", { role: "status" });
  const drawing = h("div", { class: "scroll", tabindex: 0, role: "group", "aria-label": "Sequence chart" });
  const protocol = h("select", { oninput: chooseProtocol });
  const scenario = h("select", { oninput: () => go(1) });
  /** @type {HTMLInputElement} */
  const slider = h("input", { type: "range", min: 1, oninput: () => go(slider.valueAsNumber) });
  const back = h("button", { onclick: () => go(slider.valueAsNumber - 1) }, "Back");
  const forward = h("button", { class: "primary", onclick: () => go(slider.valueAsNumber + 1) }, "Forward");
  /** @type {Play[]} */
  let plays = [];

  function chooseProtocol() {
    show(scenario, options(plays.filter((play) => play.protocol === protocol.value).map((play) => play.scenario)));
    go(1);
  }

  /** @param {number} wanted */
  function go(wanted) {
    const play = plays.find((one) => one.protocol === protocol.value && one.scenario === scenario.value);
    const step = play?.steps[Math.min(wanted, play.steps.length) - 1];
    if (!play || !step) return;
    const last = play.steps.length;
    const shown = Math.min(wanted, last);
    slider.max = String(last);
    slider.valueAsNumber = shown;
    back.ariaDisabled = String(shown === 1);
    forward.ariaDisabled = String(shown === last);
    show(
      about,
      h("p", {}, play.title),
      note(h("code", {}, `./coterie protocol ${play.protocol} --scenario ${play.scenario}`)),
    );
    show(drawing, chart(play, shown));
    drawing.scrollTop = drawing.scrollHeight;
    show(
      current,
      h("p", {}, `Step ${shown} of ${last}. `, [who(step), step.text].filter(Boolean).join(": ")),
      shown === last && [
        h("h3", {}, "Outcome"),
        h(
          "ul",
          {},
          play.ending.map((end) => h("li", {}, `${end.from} ${end.text}`)),
        ),
      ],
    );
  }

  latest(messages)(
    () => json("console/protocols.json"),
    (all) => {
      plays = all;
      show(protocol, options([...new Set(plays.map((play) => play.protocol))]));
      chooseProtocol();
    },
  );
  return {
    element: h(
      "div",
      { class: "columns aside" },
      card(
        "Scenario to play",
        h("div", { class: "row" }, field("Protocol", protocol), field("Scenario", scenario)),
        about,
        messages,
      ),
      card(
        "Messages",
        h("p", { class: "row" }, back, forward, h("button", { onclick: () => go(Infinity) }, "To the end")),
        field("Step", slider),
        drawing,
        current,
      ),
    ),
  };
}
