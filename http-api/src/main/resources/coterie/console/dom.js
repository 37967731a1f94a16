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
 * Creates a row whose first cell is its header. A narrow screen can show each cell with its label.
 * @param {string[]} headers @param {Content[]} cells
 */
export function tableRow(headers, [firstCell, ...otherCells]) {
  const rowHeader = h("th", { scope: "row" }, firstCell);
  return h(
    "tr",
    { "data-key": rowHeader.textContent },
    rowHeader,
    otherCells.map((cell, index) => h("td", { "data-label": headers[index + 1] }, cell)),
  );
}

/** @param {string} name @param {string[]} headers @param {Content[][]} rows */
export function table(name, headers, rows) {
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
      h(
        "tbody",
        {},
        rows.map((cells) => tableRow(headers, cells)),
      ),
    ),
  );
}

/** @param {unknown} failure */
export const messageOf = (failure) => (failure instanceof Error ? failure.message : String(failure));

/** @param {unknown} failure */
export const errorMessage = (failure) => h("p", { class: "problem" }, messageOf(failure));

/**
 * Ignores clicks on busy buttons, and the rest of a double click or a held key. Those would act on whatever the first
 * one has put in its place. A button that may be pressed in quick succession has `data-repeatable`.
 */
export function ignoreUnintendedPresses() {
  const ignore = (/** @type {Event} */ event) => (event.preventDefault(), event.stopPropagation());
  /** @param {Event} event @param {string} selector */
  const isOn = ({ target }, selector) => target instanceof Element && target.matches(selector);
  addEventListener(
    "click",
    (event) =>
      isOn(event, event.detail > 1 ? "button:not([data-repeatable])" : "[aria-disabled=true]") && ignore(event),
    true,
  );
  addEventListener(
    "keydown",
    (event) => event.repeat && event.key === "Enter" && !isOn(event, "textarea, [data-repeatable]") && ignore(event),
    true,
  );
}

const busyScopes = new WeakSet();

/**
 * Runs one task at a time in `scope`, which is a button or contains buttons. They are shown as busy meanwhile.
 * @param {Element} scope @param {Element} errorPanel where a failure is shown @param {() => Promise<unknown>} task
 */
export async function runTask(scope, errorPanel, task) {
  if (busyScopes.has(scope)) return;
  // Unlike `disabled`, this keeps the focus on the button.
  const buttons = scope.matches("button") ? [scope] : [...scope.querySelectorAll("button")];
  buttons.forEach((button) => (button.ariaDisabled = "true"));
  busyScopes.add(scope);
  show(errorPanel);
  try {
    await task();
  } catch (failure) {
    show(errorPanel, errorMessage(failure));
  } finally {
    busyScopes.delete(scope);
    buttons.forEach((button) => (button.ariaDisabled = null));
  }
}

/**
 * Returns a handler that runs the task for a button or a form.
 * @param {Element} errorPanel @param {() => Promise<unknown>} task
 */
export const taskHandler = (errorPanel, task) => (/** @type {Event} */ event) => {
  event.preventDefault();
  runTask(/** @type {Element} */ (event.currentTarget), errorPanel, task);
};

/**
 * Returns a loader that delivers only the result of its most recent request, even if responses arrive out of order.
 * @param {Element} errorPanel
 * @param {Element[]} resultPanels are emptied by a failure, so that an earlier result cannot pass for the current one
 */
export function latestOnlyLoader(errorPanel, ...resultPanels) {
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
      if (requestId !== latestRequestId) return;
      resultPanels.forEach((panel) => show(panel));
      show(errorPanel, errorMessage(failure));
    }
  };
}
