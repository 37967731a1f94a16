// DynamoDB tables with their indexes and items. The URL names the open table.
/** @import {View} from "./types.js" */
import { Problem, query, send } from "./api.js";
import { card, field, h, latest, note, show, table } from "./dom.js";
import { count } from "./words.js";

const PAGE_ITEMS = 25;
const MAX_COLUMNS = 8;
const MAX_CELL_LENGTH = 48;

/**
 * @typedef {Record<string, any>} Attribute
 * @typedef {Record<string, Attribute>} Item
 * @typedef {{AttributeName: string, KeyType: string}[]} KeySchema
 * @typedef {{IndexName: string, IndexStatus?: string, KeySchema: KeySchema}} Index
 * @typedef {{TableName: string, TableStatus: string, KeySchema: KeySchema, GlobalSecondaryIndexes?: Index[],
 *   LocalSecondaryIndexes?: Index[], AttributeDefinitions: {AttributeName: string, AttributeType: string}[]}} Table
 */

/** Nodes accept an access token in place of a signature. @param {string} operation @param {object} request */
async function dynamo(operation, request) {
  const headers = { "X-Amz-Target": `DynamoDB_20120810.${operation}`, "Content-Type": "application/x-amz-json-1.0" };
  const response = await send(".", { method: "POST", headers, body: JSON.stringify(request) }).catch(() => {
    // The usual message for a POST speaks of a change, and this view only reads.
    throw new Problem(0, "This node is not responding.");
  });
  if (response.ok) return response.json();
  const error = await response.json().catch(() => ({}));
  throw new Problem(response.status, `${response.status}: ${error.message ?? response.statusText}`);
}

/** @param {string=} after @returns {Promise<string[]>} */
async function tableNames(after) {
  const page = await dynamo("ListTables", { ExclusiveStartTableName: after });
  return page.TableNames.concat(page.LastEvaluatedTableName ? await tableNames(page.LastEvaluatedTableName) : []);
}

/** Numbers stay text, so none is rounded. @param {Attribute} attribute @returns {string} */
function text(attribute) {
  const [type, value] = Object.entries(attribute)[0] ?? [];
  if (type === "NULL") return "null";
  if (type === "L") return `[${value.map(text).join(", ")}]`;
  if (type !== "M") return Array.isArray(value) ? `{${value.join(", ")}}` : String(value);
  const fields = Object.entries(value).map(([name, inner]) => `${name}: ${text(inner)}`);
  return `{${fields.join(", ")}}`;
}

/** @param {Item} item @param {string} name */
function cell(item, name) {
  const full = Object.hasOwn(item, name) ? text(item[name] ?? {}) : "";
  return full.length > MAX_CELL_LENGTH ? `${full.slice(0, MAX_CELL_LENGTH)}…` : full;
}

/** @param {Table} described @param {string} name */
const typeOf = (described, name) =>
  described.AttributeDefinitions.find((one) => one.AttributeName === name)?.AttributeType ?? "S";

/** @param {Table} described */
function schema(described) {
  /** @param {string} name @param {string} kind @param {KeySchema} keys */
  const row = (name, kind, keys, status = described.TableStatus) => {
    const [partition, sort] = ["HASH", "RANGE"].map((type) =>
      keys
        .filter((key) => key.KeyType === type)
        .map((key) => `${key.AttributeName} (${typeOf(described, key.AttributeName)})`)
        .join(", "),
    );
    return [name, kind, partition, sort || "–", status.toLowerCase()];
  };
  /** @param {string} kind @param {Index[]} all */
  const indexes = (kind, all = []) => all.map((one) => row(one.IndexName, kind, one.KeySchema, one.IndexStatus));
  return table(
    "Keys and indexes",
    ["Name", "Kind", "Partition key", "Sort key", "Status"],
    [
      row(described.TableName, "table", described.KeySchema),
      ...indexes("global index", described.GlobalSecondaryIndexes),
      ...indexes("local index", described.LocalSecondaryIndexes),
    ],
  );
}

/** @param {Table} described */
function itemBrowser(described) {
  const keys = described.KeySchema.map((key) => key.AttributeName);
  const [partitionKey = ""] = keys;
  const wanted = h("input", { dir: "auto", placeholder: "all" });
  const list = h("div");
  const detail = h("div");
  const loading = latest(list);

  /** @param {string} partition empty to scan @param {Item[]} before @param {Item=} start */
  function load(partition, before = [], start) {
    const page = { TableName: described.TableName, Limit: PAGE_ITEMS, ExclusiveStartKey: start };
    const condition = {
      KeyConditionExpression: "#key = :key",
      ExpressionAttributeNames: { "#key": partitionKey },
      ExpressionAttributeValues: { ":key": { [typeOf(described, partitionKey)]: partition } },
    };
    show(detail);
    loading(
      () => (partition ? dynamo("Query", { ...page, ...condition }) : dynamo("Scan", page)),
      (found) => {
        draw(partition, [...before, ...found.Items], found.LastEvaluatedKey);
        if (start) list.querySelectorAll("button")[before.length]?.focus();
      },
    );
  }

  /** @param {string} partition @param {Item[]} items @param {Item=} next */
  function draw(partition, items, next) {
    const columns = [...new Set([...keys, ...items.flatMap(Object.keys).sort()])].slice(0, MAX_COLUMNS);
    const rows = items.map((item, index) => [
      ...columns.map((name) => h("bdi", {}, cell(item, name))),
      h("button", { "aria-label": `Show item ${index + 1}`, onclick: () => open(item) }, "Show"),
    ]);
    show(
      list,
      items.length > 0 && table("Items", [...columns, "Whole item"], rows),
      note(count(items.length, "item"), next ? " so far." : "."),
      next && h("button", { onclick: () => load(partition, items, next) }, "More items"),
    );
  }

  /** @param {Item} item */
  function open(item) {
    show(detail, card("Item", h("pre", { class: "value", tabindex: 0 }, JSON.stringify(item, null, 2))));
    detail.querySelector("pre")?.focus();
  }

  const onsubmit = (/** @type {Event} */ event) => (event.preventDefault(), load(wanted.value));
  const form = h("form", { class: "row", onsubmit }, field("Partition key", wanted), h("button", {}, "Find"));
  load("");
  return [card("Items", form, list), detail];
}

/** @returns {View} */
export function tablesView() {
  const names = h("div");
  const detail = h("div", { class: "stack" });
  const [listing, describing] = [latest(names), latest(detail)];

  /** @param {string[]} all */
  function draw(all) {
    const chosen = new URLSearchParams(location.hash.split("?")[1]).get("table") ?? all[0];
    const link = (/** @type {string} */ name) =>
      h("a", { href: `#tables?${query({ table: name })}`, "aria-current": name === chosen && "true" }, name);
    show(
      names,
      all.length > 0 ? h("p", { class: "row" }, all.map(link)) : note("There is no table that you may read."),
    );
    describing(
      async () => chosen && dynamo("DescribeTable", { TableName: chosen }),
      (found) => found && detail.replaceChildren(card(chosen, schema(found.Table)), ...itemBrowser(found.Table)),
    );
  }

  return {
    opened: () => listing(tableNames, draw),
    element: h("div", { class: "stack" }, card("Tables", names), detail),
  };
}
