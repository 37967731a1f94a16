// Builds and updates elements. Data from the cluster is always inserted as text, never as markup.

/**
 * @typedef {Node | string | number | null | undefined | false} Leaf
 * @typedef {Leaf | (Leaf | (Leaf | Leaf[])[])[]} Content
 * @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes
 */

const EVENT_HANDLER_NAMES = ["onclick", "onsubmit", "oninput", "onfocus", "onkeydown", "onpointerenter"];

/** @param {Content[]} content */
function toNodes(content) {
  return content
    .flat(3)
    .filter((item) => item !== null && item !== undefined && item !== false)
    .map((item) => (item instanceof Node ? item : new Text(String(item))));
}

/** @template {Element} E @param {E} element @param {Attributes} attributes @param {Content[]} content */
function populate(element, attributes, content) {
  for (const [name, value] of Object.entries(attributes)) {
    if (EVENT_HANDLER_NAMES.includes(name)) Reflect.set(element, name, value);
    else if (value || value === 0 || value === "") element.setAttribute(name, value === true ? "" : String(value));
  }
  for (const node of toNodes(content)) element.append(node);
  return element;
}

/**
 * Creates an HTML element.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} attributes
 * @param {Content[]} content
 */
export function h(tag, attributes = {}, ...content) {
  return populate(document.createElement(tag), attributes, content);
}

/** @template {keyof SVGElementTagNameMap} T @param {T} tag @param {Attributes} attributes @param {Content[]} content */
export function svg(tag, attributes = {}, ...content) {
  return populate(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, content);
}

/**
 * Sets an element's content, changing only what differs, to preserve focus, selection and a screen reader's position.
 * Old and new children are matched by `matchKey`, not by index, because earlier children may be added or removed.
 * @param {Element} parent @param {Content[]} content
 */
export function show(parent, ...content) {
  const unmatchedChildren = Map.groupBy(parent.childNodes, matchKey);
  const children = toNodes(content).map((newNode) =>
    patchNode(unmatchedChildren.get(matchKey(newNode))?.shift(), newNode),
  );
  [...unmatchedChildren.values()].flat().forEach((oldNode) => oldNode.remove());
  let cursor = parent.firstChild;
  for (const child of children) {
    if (child === cursor) cursor = cursor.nextSibling;
    else parent.insertBefore(child, cursor);
  }
}

/** Includes `data-key`, so that a focused button is never reused for another action. @param {Node} node */
const matchKey = (node) => `${node.nodeName} ${node instanceof Element ? node.getAttribute("data-key") : ""}`;

/**
 * Updates the old node to equal the new node and returns it. Returns the new node if there is no old node.
 * @param {Node | undefined} oldNode @param {Node} newNode
 */
function patchNode(oldNode, newNode) {
  if (oldNode instanceof Text && newNode instanceof Text) {
    if (oldNode.data !== newNode.data) oldNode.data = newNode.data;
  } else if (oldNode instanceof Element && newNode instanceof Element) {
    for (const name of oldNode.getAttributeNames()) {
      if (!newNode.hasAttribute(name) && name !== "open") oldNode.removeAttribute(name);
    }
    for (const { name, value } of newNode.attributes) {
      if (oldNode.getAttribute(name) !== value) oldNode.setAttribute(name, value);
    }
    for (const name of EVENT_HANDLER_NAMES) Reflect.set(oldNode, name, Reflect.get(newNode, name));
    show(oldNode, [...newNode.childNodes]);
  }
  return oldNode ?? newNode;
}

/** @param {Content} rowHeader @param {Content[]} content */
export const card = (rowHeader, ...content) => h("section", { class: "card" }, h("h2", {}, rowHeader), ...content);

/** @param {Content[]} content */
export const note = (...content) => h("p", { class: "quiet" }, ...content);

/** @param {string} label @param {HTMLElement} control */
export const field = (label, control) =>
  control.matches("[type=checkbox]") ? h("label", {}, control, label) : h("label", {}, label, control);

/** @param {(string | number)[]} values */
export const options = (values) => values.map((value) => h("option", { "data-key": value }, value));

/**
 * Creates a table whose first column holds the row headers.
 * @param {string} name @param {string[]} headers @param {Content[][]} rows
 */
export function table(name, headers, rows) {
  const row = (/** @type {Content[]} */ [firstCell, ...otherCells]) => {
    const rowHeader = h("th", { scope: "row" }, firstCell);
    return h(
      "tr",
      { "data-key": rowHeader.textContent },
      rowHeader,
      otherCells.map((cell) => h("td", {}, cell)),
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
          headers.map((text) => h("th", { scope: "col" }, text)),
        ),
      ),
      h("tbody", {}, rows.map(row)),
    ),
  );
}

/** @param {unknown} failure */
export const errorMessage = (failure) =>
  h("p", { class: "problem" }, failure instanceof Error ? failure.message : String(failure));

/**
 * Wraps a task in an event handler that shows failures in `errorPanel`. Events are ignored while the task runs, so that
 * a double click does not write twice.
 * @param {Element} errorPanel @param {() => Promise<unknown>} task
 */
export function taskHandler(errorPanel, task) {
  let isRunning = false;
  return async (/** @type {Event | undefined} */ event = undefined) => {
    event?.preventDefault();
    if (isRunning) return;
    isRunning = true;
    show(errorPanel);
    try {
      await task();
    } catch (failure) {
      show(errorPanel, errorMessage(failure));
    } finally {
      isRunning = false;
    }
  };
}

/**
 * Returns a loader that delivers only the result of its most recent request, even if responses arrive out of order.
 * @param {Element} errorPanel
 */
export function latestOnlyLoader(errorPanel) {
  let latestRequestId = 0;
  /** @template T @param {() => Promise<T>} load @param {(result: T) => void} onLoaded */
  return async (load, onLoaded) => {
    const requestId = ++latestRequestId;
    try {
      const result = await load();
      if (requestId !== latestRequestId) return;
      show(errorPanel);
      onLoaded(result);
    } catch (failure) {
      if (requestId === latestRequestId) show(errorPanel, errorMessage(failure));
    }
  };
}
