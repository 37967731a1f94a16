// Changing the ring: join, leave, replace, remove, weight and zone.
/** @import {Cluster, Member, View} from "./types.js" @import {Wish} from "./plan.js" */
import { call, may } from "./api.js";
import { action, card, field, h, note, options, show, table } from "./dom.js";
import { plan } from "./plan.js";
import { progressCard } from "./progress.js";
import { member } from "./words.js";

const pathOf = (/** @type {Member} */ one) => `v1/cluster/members/${one.id}`;
const standbys = (/** @type {Cluster} */ cluster) =>
  cluster.members.filter((one) => one.state === "standby" && one.reachable);

/** @param {Member} one @returns {Wish} */
function reshape(one) {
  const weight = h("input", { type: "number", min: 0, max: 1000, required: true, value: one.weight });
  const zone = h("input", { required: true, maxlength: 64, value: one.zone });
  return {
    title: `Weight and zone of ${one.id}`,
    explanation:
      "Partitions are assigned in proportion to weight, and weight 0 makes the member a standby. Replicas are spread across zones.",
    fields: [field("Weight", weight), field("Zone", zone)],
    request: () => ({ method: "PATCH", path: pathOf(one), body: { weight: weight.valueAsNumber, zone: zone.value } }),
  };
}

/** @param {Member} one @param {"leave" | "remove"} how @returns {Wish} */
function depart(one, how) {
  const force = h("input", { type: "checkbox" });
  return {
    title: how === "leave" ? `Let ${one.id} leave` : `Remove ${one.id}`,
    explanation:
      how === "leave"
        ? "The member hands over its data, and its process exits. Its id cannot be reused."
        : "The member is removed permanently, and the others rebuild its replicas. Data that only this member stores is lost.",
    fields: [field("Proceed even if fewer members remain than a bucket has replicas", force)],
    request: () => ({ method: "POST", path: `${pathOf(one)}/${how}`, force: force.checked }),
  };
}

/** @param {Member} one @param {Cluster} cluster @returns {Wish} */
function replace(one, cluster) {
  const by = h("select", {}, options(standbys(cluster).map((standby) => standby.id)));
  const force = h("input", { type: "checkbox" });
  return {
    title: `Replace ${one.id}`,
    explanation: one.reachable
      ? "The member hands over its partitions to a standby, and its process exits."
      : "A standby copies the partitions from the other replicas. Data that only this member stores is lost.",
    fields: [
      field("Standby that takes over", by),
      ...(one.reachable ? [field("Proceed without a handover, although the member is reachable", force)] : []),
    ],
    request: () => ({ method: "POST", path: `${pathOf(one)}/replace`, body: { by: by.value }, force: force.checked }),
  };
}

/** As one word of a shell. @param {string} text */
const quoted = (text) => (/^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** @param {?string} address */
const portOf = (address) => Number(address?.split(":").at(-1));

/** @param {Cluster} cluster @param {() => Cluster} now */
function joining(cluster, now) {
  const contact = () => now().members.find((one) => one.reachable && one.peer)?.peer ?? "HOST:PORT";
  const isLocal = contact().startsWith("127.");
  // On one machine each node needs ports of its own.
  const port = (/** @type {"http" | "peer"} */ kind) =>
    Math.max(...cluster.members.map((one) => portOf(one[kind]) || 0)) + Number(isLocal);
  const number = Math.max(0, ...cluster.members.map((one) => Number(/\d*$/.exec(one.id)?.[0]))) + 1;
  const id = h("input", { value: `n${number}` });
  const http = h("input", { value: `${isLocal ? "127.0.0.1" : "HOST"}:${port("http")}` });
  const peer = h("input", { value: `${isLocal ? "127.0.0.1" : "HOST"}:${port("peer")}` });
  const zone = h("input", { value: "default" });
  const standby = h("input", { type: "checkbox", checked: true });
  const command = h("pre");
  const copied = h("span", { role: "status" });

  function update() {
    const flags = {
      id: id.value,
      data: `data/${id.value}`,
      http: http.value,
      peer: peer.value,
      join: contact(),
      zone: zone.value,
    };
    const words = Object.entries(flags).map(([name, value]) => `--${name} ${quoted(value)}`);
    show(command, `./coterie serve ${words.join(" ")}${standby.checked ? " --standby" : ""}`);
  }

  // Browsers give the clipboard only to pages from localhost or HTTPS.
  function copy() {
    getSelection()?.selectAllChildren(command);
    Promise.resolve()
      .then(() => navigator.clipboard.writeText(command.textContent))
      .then(
        () => "Copied.",
        () => "Selected: copy it with your keyboard.",
      )
      .then((text) => show(copied, text));
  }

  return {
    update,
    element: card(
      "Add a member",
      h(
        "div",
        { class: "row", oninput: update },
        field("Node id", id),
        field("HTTP address", http),
        field("Peer address", peer),
        field("Zone of the new node", zone),
        field("Join as a standby", standby),
      ),
      command,
      h("p", { class: "row" }, h("button", { onclick: copy }, "Copy the command"), copied),
      note(
        "Run the command on the new machine, with this cluster's secret or certificates. A standby stores no data until you give it a weight or let it replace a member.",
      ),
    ),
  };
}

/** @param {() => Promise<void>} poll @returns {View} */
export function changeView(poll) {
  const messages = h("div", { role: "alert" });
  const change = h("div");
  const members = h("div");
  const element = h("div", { class: "stack" }, messages, change, members);
  const cancel = action(messages, () => call("v1/cluster/cancel", { method: "POST" }).then(begun));
  /** @type {Cluster} */
  let cluster;
  /** @type {ReturnType<typeof joining> | undefined} */
  let join;

  function begun() {
    document.querySelector("h1")?.focus();
    poll();
  }

  /** @param {Member} one */
  function buttons(one) {
    const button = (/** @type {string} */ text, /** @type {() => Wish} */ wish, possible = true) =>
      h(
        "button",
        {
          "data-key": text,
          "aria-label": `${text} ${one.id}`,
          disabled: !possible || !may("admin") || !!cluster.change,
          onclick: () => plan(wish(), begun),
        },
        text,
      );
    return [
      button("Weight and zone", () => reshape(one)),
      button("Replace", () => replace(one, cluster), one.partitions > 0 && standbys(cluster).length > 0),
      one.reachable ? button("Leave", () => depart(one, "leave")) : button("Remove", () => depart(one, "remove")),
    ];
  }

  return {
    element,
    update(state) {
      cluster = state.cluster;
      join ??= joining(cluster, () => cluster);
      if (!join.element.isConnected) element.append(join.element);
      join.update();
      show(
        change,
        cluster.change &&
          progressCard(
            cluster.change,
            h("button", { disabled: !may("admin") || cluster.change.cancelled, onclick: cancel }, "Cancel the change"),
          ),
      );
      const rows = cluster.members.map((one) => [
        member(one.id),
        one.reachable ? one.state : h("span", { class: "bad" }, `${one.state}, unreachable`),
        h("bdi", {}, one.zone),
        one.weight,
        one.partitions,
        buttons(one),
      ]);
      show(
        members,
        card(
          "Members",
          table("Members", ["Member", "State", "Zone", "Weight", "Partitions", "Actions"], rows),
          note(
            may("admin")
              ? "You see the plan before anything changes. One change runs at a time, and Replace needs a standby."
              : "Changes require the admin role.",
          ),
        ),
      );
    },
  };
}
