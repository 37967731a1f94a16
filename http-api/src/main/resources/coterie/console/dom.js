// Builds and updates elements. All that comes from the cluster becomes text, never markup.

/**
 * @typedef {Node | string | number | null | undefined | false} Leaf
 * @typedef {Leaf | (Leaf | (Leaf | Leaf[])[])[]} Content
 * @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes
 */

const HANDLERS = ["onclick", "onsubmit", "oninput", "onfocus", "onkeydown", "onpointerenter"];

/** @param {Content[]} content */
function nodes(content) {
  return content
    .flat(3)
    .filter((one) => one !== null && one !== undefined && one !== false)
    .map((one) => (one instanceof Node ? one : new Text(String(one))));
}

/** @template {Element} E @param {E} element @param {Attributes} attributes @param {Content[]} content */
function fill(element, attributes, content) {
  for (const [name, value] of Object.entries(attributes)) {
    if (HANDLERS.includes(name)) Reflect.set(element, name, value);
    else if (value || value === 0 || value === "") element.setAttribute(name, value === true ? "" : String(value));
  }
  for (const node of nodes(content)) element.append(node);
  return element;
}

/** @template {keyof HTMLElementTagNameMap} T @param {T} tag @param {Attributes} attributes @param {Content[]} content */
export function h(tag, attributes = {}, ...content) {
  return fill(document.createElement(tag), attributes, content);
}

/** @template {keyof SVGElementTagNameMap} T @param {T} tag @param {Attributes} attributes @param {Content[]} content */
export function svg(tag, attributes = {}, ...content) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, content);
}

/**
 * Gives an element this content and changes only what differs, so that focus, selection and a screen reader's place
 * stay. Children are paired by their kind and not by their place, since others come and go before them.
 * @param {Element} parent @param {Content[]} content
 */
export function show(parent, ...content) {
  const unpaired = Map.groupBy(parent.childNodes, kindOf);
  const children = nodes(content).map((next) => patched(unpaired.get(kindOf(next))?.shift(), next));
  [...unpaired.values()].flat().forEach((old) => old.remove());
  let place = parent.firstChild;
  for (const child of children) {
    if (child === place) place = place.nextSibling;
    else parent.insertBefore(child, place);
  }
}

/** A `data-key` makes a kind of its own, so that no focused button comes to mean something else. @param {Node} node */
const kindOf = (node) => `${node.nodeName} ${node instanceof Element ? node.getAttribute("data-key") : ""}`;

/**
 * Returns the old node, made equal to the next one, or the next one if it has no pair.
 * @param {Node | undefined} old @param {Node} next
 */
function patched(old, next) {
  if (old instanceof Text && next instanceof Text) {
    if (old.data !== next.data) old.data = next.data;
  } else if (old instanceof Element && next instanceof Element) {
    for (const name of old.getAttributeNames()) {
      if (!next.hasAttribute(name) && name !== "open") old.removeAttribute(name);
    }
    for (const { name, value } of next.attributes) {
      if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    }
    for (const name of HANDLERS) Reflect.set(old, name, Reflect.get(next, name));
    show(old, [...next.childNodes]);
  }
  return old ?? next;
}

/** @param {Content} title @param {Content[]} content */
export const card = (title, ...content) => h("section", { class: "card" }, h("h2", {}, title), ...content);

/** @param {Content[]} content */
export const note = (...content) => h("p", { class: "quiet" }, ...content);

/** @param {string} label @param {HTMLElement} control */
export const field = (label, control) =>
  control.matches("[type=checkbox]") ? h("label", {}, control, label) : h("label", {}, label, control);

/** @param {(string | number)[]} values */
export const options = (values) => values.map((value) => h("option", { "data-key": value }, value));

/**
 * A table whose first column names its rows.
 * @param {string} name @param {string[]} head @param {Content[][]} rows
 */
export function table(name, head, rows) {
  const row = (/** @type {Content[]} */ [first, ...rest]) => {
    const title = h("th", { scope: "row" }, first);
    return h(
      "tr",
      { "data-key": title.textContent },
      title,
      rest.map((cell) => h("td", {}, cell)),
    );
  };
  return h(
    "div",
    { class: "scroll", tabindex: 0, role: "group", "aria-label": name },
    h(
      "table",
      {},
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          head.map((text) => h("th", { scope: "col" }, text)),
        ),
      ),
      h("tbody", {}, rows.map(row)),
    ),
  );
}

/** @param {unknown} failure */
export const problem = (failure) =>
  h("p", { class: "problem" }, failure instanceof Error ? failure.message : String(failure));

/**
 * Makes a handler of a task. What goes wrong is shown in the element, and a second click does nothing while the task
 * runs, so that nothing is written twice.
 * @param {Element} place @param {() => Promise<unknown>} task
 */
export function action(place, task) {
  let running = false;
  return async (/** @type {Event | undefined} */ event = undefined) => {
    event?.preventDefault();
    if (running) return;
    running = true;
    show(place);
    try {
      await task();
    } catch (failure) {
      show(place, problem(failure));
    } finally {
      running = false;
    }
  };
}

/**
 * Returns a loader that shows only what was asked for last, in whatever order the answers come.
 * @param {Element} place where a failure is shown
 */
export function latest(place) {
  let turn = 0;
  /** @template T @param {() => Promise<T>} load @param {(loaded: T) => void} use */
  return async (load, use) => {
    const mine = ++turn;
    try {
      const loaded = await load();
      if (mine !== turn) return;
      show(place);
      use(loaded);
    } catch (failure) {
      if (mine === turn) show(place, problem(failure));
    }
  };
}
