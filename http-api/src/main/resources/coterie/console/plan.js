// The dialog in which a change of the ring is first planned and then begun.
/** @import {Plan} from "./types.js" */
import { json } from "./api.js";
import { action, h, note, show, table } from "./dom.js";
import { bytes, count, member } from "./words.js";

/**
 * @typedef {object} Wish
 * @property {string} title
 * @property {string} explanation
 * @property {HTMLElement[]} fields
 * @property {() => {method: string, path: string, body?: object, force?: boolean}} request as the fields say now
 */

/** @param {Plan} plan */
function moves(plan) {
  if (plan.moves.length === 0) return h("p", {}, "No data moves.");
  const size = plan.estimatedBytes ? `, about ${bytes(plan.estimatedBytes)}` : "";
  const routes = Map.groupBy(plan.moves, (move) => `${move.from} ${move.to}`);
  return [
    h("p", {}, `${count(plan.moves.length, "replica")} will be copied${size}. The cluster stays available.`),
    table(
      "What moves",
      ["From", "To", "Partitions"],
      [...routes].map(([ends, some]) => [
        ...ends.split(" ").map(member),
        some.map((move) => move.partition).join(", "),
      ]),
    ),
  ];
}

/** @param {Wish} wish @param {() => void} begun */
export function plan(wish, begun) {
  const messages = h("div", { role: "alert" });
  const outcome = h("div", { role: "status" });
  const submit = h("button", { class: "primary" });
  /** @type {?string} */
  let shown = null;

  /** @param {boolean} dryRun @returns {Promise<Plan>} */
  function ask(dryRun) {
    const { method, path, body, force } = wish.request();
    return json(`${path}?dryRun=${dryRun}${force ? "&force=true" : ""}`, {
      method,
      body: body && JSON.stringify(body),
    });
  }

  function forget() {
    shown = null;
    show(outcome);
    show(submit, "Show the plan");
  }

  // The plan is made again before the change, since the ring may have changed while it was read.
  async function goOn() {
    const asked = JSON.stringify(wish.request());
    const planned = await ask(true);
    if (asked !== JSON.stringify(wish.request()) || !dialog.open) return;
    if (shown === JSON.stringify(planned.moves)) {
      await ask(false);
      dialog.close();
      begun();
      return;
    }
    show(
      outcome,
      shown !== null && h("p", { class: "warn" }, "The ring has changed, so the plan has changed too."),
      moves(planned),
    );
    show(submit, "Begin the change");
    shown = JSON.stringify(planned.moves);
  }

  /** @type {HTMLDialogElement} */
  const dialog = h(
    "dialog",
    { "aria-labelledby": "plan-title" },
    h("h2", { id: "plan-title" }, wish.title),
    note(wish.explanation),
    h(
      "form",
      {
        onsubmit: action(messages, goOn),
        oninput: forget,
        // A double click or a held key must not begin what nobody has read.
        onclick: (/** @type {MouseEvent} */ event) =>
          void (event.target === submit && event.detail > 1 && event.preventDefault()),
        onkeydown: (/** @type {KeyboardEvent} */ event) =>
          void (event.key === "Enter" && event.repeat && event.preventDefault()),
      },
      h("div", { class: "row" }, wish.fields),
      outcome,
      messages,
      h("p", { class: "row" }, submit, h("button", { type: "button", onclick: () => dialog.close() }, "Close")),
    ),
  );
  forget();
  dialog.onclose = () => dialog.remove();
  document.body.append(dialog);
  dialog.showModal();
}
