// The Change view: adds, replaces and removes members, and sets their weight and zone.
/** @import {Cluster, Member, View} from "./types.js" @import {RingOperation} from "./plan.js" */
import { sendChecked, hasRole } from "./api.js";
import { taskHandler, card, field, h, note, options, show, table } from "./dom.js";
import { openPlanDialog } from "./plan.js";
import { progressCard } from "./progress.js";
import { memberLabel, memberState } from "./words.js";

const memberPath = (/** @type {Member} */ member) => `v1/cluster/members/${member.id}`;
const reachableStandbys = (/** @type {Cluster} */ cluster) =>
  cluster.members.filter((member) => member.state === "standby" && member.reachable);

/** @param {Member} member @returns {RingOperation} */
function weightAndZoneOperation(member) {
  const weight = h("input", { type: "number", min: 0, max: 1000, required: true, value: member.weight });
  const zone = h("input", { required: true, maxlength: 64, value: member.zone });
  return {
    title: `Weight and zone of ${member.id}`,
    explanation:
      "Partitions are assigned in proportion to weight, and weight 0 makes the member a standby. Replicas are spread across zones.",
    fields: [field("Weight", weight), field("Zone", zone)],
    request: () => ({
      method: "PATCH",
      path: memberPath(member),
      body: { weight: weight.valueAsNumber, zone: zone.value },
    }),
  };
}

/** @param {Member} member @param {"leave" | "remove"} kind @returns {RingOperation} */
function leaveOrRemoveOperation(member, kind) {
  const fewerCheckbox = h("input", { type: "checkbox" });
  const blockedCheckbox = h("input", { type: "checkbox" });
  return {
    title: kind === "leave" ? `Let ${member.id} leave` : `Remove ${member.id}`,
    explanation:
      kind === "leave"
        ? "The member hands over its data, and its process exits. Its id cannot be reused."
        : "The member is removed permanently, and the others rebuild its replicas. Data that only this member stores is lost.",
    fields: [
      field("Proceed even if fewer members remain than a bucket has replicas (--allow-fewer-replicas)", fewerCheckbox),
      ...(kind === "remove"
        ? [field("Begin even if it must wait for another unreachable member (--allow-blocked)", blockedCheckbox)]
        : []),
    ],
    request: () => ({
      method: "POST",
      path: `${memberPath(member)}/${kind}`,
      overrides: { allowFewerReplicas: fewerCheckbox.checked, allowBlocked: blockedCheckbox.checked },
    }),
  };
}

/** @param {Member} member @param {Cluster} cluster @returns {RingOperation} */
function replaceOperation(member, cluster) {
  const standbySelect = h("select", {}, options(reachableStandbys(cluster).map((standby) => standby.id)));
  const forceCheckbox = h("input", { type: "checkbox" });
  return {
    title: `Replace ${member.id}`,
    explanation: member.reachable
      ? "The member hands over its partitions to a standby, and its process exits."
      : "A standby copies the partitions from the other replicas. Data that only this member stores is lost.",
    fields: [
      field("Standby that takes over", standbySelect),
      ...(member.reachable
        ? [field("Proceed without a handover, although the member is reachable", forceCheckbox)]
        : []),
    ],
    request: () => ({
      method: "POST",
      path: `${memberPath(member)}/replace`,
      body: { by: standbySelect.value },
      overrides: { force: forceCheckbox.checked },
    }),
  };
}

/** Quotes the text, if necessary, so that a shell reads it as one argument. @param {string} text */
const shellQuote = (text) => (/^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** @param {?string} address */
const portOf = (address) => Number(address?.split(":").at(-1));

/** @param {Cluster} cluster @param {() => Cluster} currentCluster */
function joinCard(cluster, currentCluster) {
  const contactAddress = () =>
    currentCluster().members.find((member) => member.reachable && member.peer)?.peer ?? "HOST:PORT";
  const isLocal = contactAddress().startsWith("127.");
  // On one machine each node needs ports of its own.
  const suggestPort = (/** @type {"http" | "peer"} */ kind) =>
    Math.max(...cluster.members.map((member) => portOf(member[kind]) || 0)) + Number(isLocal);
  const nextNodeNumber = Math.max(0, ...cluster.members.map((member) => Number(/\d*$/.exec(member.id)?.[0]))) + 1;
  const id = h("input", { value: `n${nextNodeNumber}` });
  const http = h("input", { value: `${isLocal ? "127.0.0.1" : "HOST"}:${suggestPort("http")}` });
  const peer = h("input", { value: `${isLocal ? "127.0.0.1" : "HOST"}:${suggestPort("peer")}` });
  const zone = h("input", { value: "default" });
  const standby = h("input", { type: "checkbox", checked: true });
  const command = h("pre", { class: "command", tabindex: 0 });
  const copyStatus = h("span", { role: "status" });

  function update() {
    const flags = {
      id: id.value,
      data: `data/${id.value}`,
      http: http.value,
      peer: peer.value,
      join: contactAddress(),
      zone: zone.value,
    };
    const commandArguments = Object.entries(flags).map(([name, value]) => `--${name} ${shellQuote(value)}`);
    if (standby.checked) commandArguments.push("--standby");
    show(
      command,
      "./coterie serve",
      commandArguments.map((text) => [" ", h("span", {}, text)]),
    );
  }

  // Also selects the command, because browsers allow clipboard access only on localhost or over HTTPS.
  function copyCommand() {
    getSelection()?.selectAllChildren(command);
    Promise.resolve()
      .then(() => navigator.clipboard.writeText(command.textContent))
      .then(
        () => "Copied.",
        () => "Selected: copy it with your keyboard.",
      )
      .then((text) => show(copyStatus, text));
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
      h("p", { class: "row" }, h("button", { onclick: copyCommand }, "Copy the command"), copyStatus),
      command,
      note(
        "Run the command on the new machine, with this cluster's secret or certificates. A standby stores no data until you give it a weight or let it replace a member.",
      ),
    ),
  };
}

/** @param {() => Promise<void>} poll @returns {View} */
export function changeView(poll) {
  const messages = h("div", { role: "alert" });
  const progressPanel = h("div");
  const membersPanel = h("div", { class: "member-actions" });
  const onCancel = taskHandler(messages, () =>
    sendChecked("v1/cluster/cancel", { method: "POST" }).then(onChangeAccepted),
  );
  const cancelButton = h("button", { onclick: onCancel }, "Cancel the change");
  const columns = h(
    "div",
    { class: "columns aside" },
    h("div", { class: "stack" }, membersPanel, messages, progressPanel),
  );
  /**
   * Each member keeps its row until the view is reopened, or a click could reach another member's button.
   * @type {Map<string, Member>}
   */
  const listedMembers = new Map();
  /** @type {Cluster} */
  let cluster;
  /** @type {ReturnType<typeof joinCard> | undefined} */
  let joinPanel;

  function onChangeAccepted() {
    document.querySelector("h1")?.focus();
    poll();
  }

  /** @param {Member} member */
  function memberButtons(member) {
    const button = (
      /** @type {string} */ text,
      /** @type {() => RingOperation} */ createOperation,
      isApplicable = true,
    ) =>
      h(
        "button",
        {
          "data-key": text,
          "aria-label": `${text} ${member.id}`,
          disabled: !isApplicable || !cluster.members.includes(member) || !hasRole("admin") || !!cluster.change,
          onclick: () => openPlanDialog(createOperation(), onChangeAccepted),
        },
        text,
      );
    return [
      button("Weight and zone", () => weightAndZoneOperation(member)),
      button(
        "Replace",
        () => replaceOperation(member, cluster),
        member.partitions > 0 && reachableStandbys(cluster).length > 0,
      ),
      member.reachable
        ? button("Leave", () => leaveOrRemoveOperation(member, "leave"))
        : button("Remove", () => leaveOrRemoveOperation(member, "remove")),
    ];
  }

  function renderMembers() {
    cluster.members.forEach((member) => listedMembers.set(member.id, member));
    const rows = [...listedMembers.values()].map((member) => [
      memberLabel(member.id),
      ...(cluster.members.includes(member)
        ? [memberState(member), h("bdi", {}, member.zone), member.weight, member.partitions]
        : ["no longer a member", h("bdi", {}, member.zone), "–", "–"]),
      memberButtons(member),
    ]);
    show(
      membersPanel,
      card(
        "Members",
        table("Members", ["Member", "State", "Zone", "Weight", "Partitions", "Actions"], rows),
        note(
          hasRole("admin")
            ? "You see the plan before anything changes. One change runs at a time, and Replace needs a standby."
            : "Changes require the admin role.",
        ),
      ),
    );
  }

  return {
    element: h("div", { class: "stack" }, h("div", { class: "page-action" }, cancelButton), columns),
    onOpen() {
      listedMembers.clear();
      renderMembers();
    },
    update(state) {
      cluster = state.cluster;
      joinPanel ??= joinCard(cluster, () => cluster);
      if (!joinPanel.element.isConnected) columns.prepend(joinPanel.element);
      joinPanel.update();
      cancelButton.disabled = !hasRole("admin") || !cluster.change || cluster.change.cancelled;
      show(progressPanel, cluster.change && progressCard(cluster.change));
      renderMembers();
    },
  };
}
