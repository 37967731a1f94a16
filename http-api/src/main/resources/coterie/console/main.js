// The frame: asks for a token, polls the cluster while somebody looks, and shows one view at a time.
/** @import {State, View} from "./types.js" */
import { advisorView } from "./advisor.js";
import { Problem, caller, hasToken, identify, json, keepToken } from "./api.js";
import { changeView } from "./change.js";
import { action, card, field, h, note, problem, show } from "./dom.js";
import { keysView } from "./keys.js";
import { loadView, remember } from "./load.js";
import { protocolsView } from "./protocols.js";
import { ringView } from "./ring.js";
import { safetyView } from "./safety.js";
import { tablesView } from "./tables.js";
import { trialView } from "./trial.js";
import { VERDICTS, access, colour, count } from "./words.js";

const POLL_MILLIS = 2_000;

/** A larger ring is polled less often, so that a node's share of work stays the same. */
const POLL_MILLIS_PER_PARTITION = 4;

/** @typedef {{id: string, link: string, title: string, make: (poll: () => Promise<void>) => View, view?: View}} Page */

/** @type {[Page, ...Page[]]} */
const PAGES = [
  { id: "ring", link: "Overview", title: "Cluster overview", make: ringView },
  { id: "safety", link: "Safety", title: "Is my data safe?", make: safetyView },
  { id: "change", link: "Change", title: "Change the ring", make: changeView },
  { id: "keys", link: "Keys", title: "Keys", make: keysView },
  { id: "tables", link: "Tables", title: "DynamoDB tables", make: tablesView },
  { id: "try", link: "Try N, R, W", title: "Try N, R and W", make: trialView },
  { id: "load", link: "Load", title: "Load", make: loadView },
  { id: "advisor", link: "Advisor", title: "Which R and W?", make: advisorView },
  { id: "protocols", link: "Protocols", title: "Protocols, step by step", make: protocolsView },
];

const part = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const page = () => PAGES.find((one) => `#${one.id}` === location.hash.split("?")[0]) ?? PAGES[0];

/** @type {State | undefined} */
let state;
let needsToken = false;
let turn = 0;
let timer = 0;

function open() {
  const shown = page();
  show(
    part("nav"),
    PAGES.map((one) => h("a", { href: `#${one.id}`, "aria-current": one === shown && "page" }, one.link)),
  );
  document.title = `${shown.title} · Coterie`;
  if (needsToken) return;
  show(part("h1"), shown.title);
  if (!state) return;
  shown.view ??= shown.make(poll);
  if (!shown.view.element.isConnected) part("#view").replaceChildren(shown.view.element);
  shown.view.update?.(state);
  shown.view.opened?.();
}

/** What this node knows without asking the others. */
async function readOwn() {
  const readRing = () => json("v1/cluster/ring");
  const [cluster, known] = await Promise.all([json("v1/cluster"), state?.ring ?? readRing(), identify()]);
  return { cluster, ring: known.epoch === cluster.epoch ? known : await readRing() };
}

async function poll() {
  clearTimeout(timer);
  if (needsToken) return;
  const mine = ++turn;
  try {
    const own = await readOwn();
    if (mine !== turn) return;
    // The first picture does not wait for the other members, one of which may be slow.
    if (!state) arrived({ ...own, safety: null, storage: null });
    const [safety, load, storage] = await Promise.all(
      ["safety", "load", "storage"].map((name) => json(`v1/cluster/${name}`)),
    );
    if (mine !== turn) return;
    remember(load);
    arrived({ ...own, safety, storage });
  } catch (failure) {
    if (mine !== turn) return;
    if (failure instanceof Problem && failure.status === 401) return askForToken(failure);
    show(part("#verdict"));
    show(part("#trouble"), problem(failure), state && note("The page shows the last state that it reported."));
  }
  const pause = Math.max(POLL_MILLIS, POLL_MILLIS_PER_PARTITION * (state?.cluster.partitions ?? 0));
  if (!document.hidden) timer = setTimeout(poll, pause);
}

/** @param {State} next */
function arrived(next) {
  const isFirst = !state;
  state = next;
  const { cluster, safety } = next;
  cluster.members.forEach((one) => colour(one.id));
  show(part("#trouble"));
  show(
    part("#verdict"),
    safety && h("a", { class: `badge ${safety.verdict}`, href: "#safety" }, VERDICTS[safety.verdict]),
  );
  show(part("#summary"), `${count(cluster.members.length, "member")} · epoch ${cluster.epoch}`);
  show(
    part("#caller"),
    h("span", { class: "quiet" }, `${access(caller)} `),
    hasToken()
      ? h("button", { onclick: () => signIn(null) }, "Sign out")
      : h("button", { onclick: () => askForToken(null) }, "Use a token"),
  );
  if (isFirst) {
    open();
    requestAnimationFrame(() => performance.mark("drawn"));
  } else page().view?.update?.(next);
}

/** The page begins anew, so that nothing stays that another caller was shown. @param {?string} token */
function signIn(token) {
  keepToken(token);
  location.reload();
}

/** @param {?Problem} refusal null where the caller may also go on without one */
function askForToken(refusal) {
  const messages = h("div", { role: "alert" }, refusal && hasToken() && problem(refusal));
  const token = h("input", { type: "password", required: true, pattern: " *[!-~]+ *", autocomplete: "off" });
  needsToken = true;
  turn++;
  keepToken(null);
  document.querySelector("dialog")?.close();
  for (const selector of ["#verdict", "#summary", "#caller", "#trouble"]) show(part(selector));
  show(part("h1"), "Sign in");
  part("#view").replaceChildren(
    card(
      refusal ? "This cluster requires an access token" : "Use a token",
      h(
        "form",
        { class: "row", onsubmit: action(messages, async () => signIn(token.value.trim())) },
        field("Token", token),
        h("button", { class: "primary" }, "Sign in"),
        !refusal && h("button", { type: "button", onclick: () => signIn(null) }, "Continue without a token"),
      ),
      messages,
      note(
        "An administrator creates one with ",
        h("code", {}, "coterie token create"),
        ". It is stored only in this browser tab.",
      ),
    ),
  );
  token.focus();
}

addEventListener("hashchange", ({ oldURL, newURL }) => {
  open();
  if (oldURL.split("?")[0] !== newURL.split("?")[0]) part("h1").focus();
});
document.addEventListener("visibilitychange", () => document.hidden || poll());
open();
poll();
