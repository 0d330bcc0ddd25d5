// Replicated logs as one table: a row for each process, and a column for each index.

import { $, fill, h } from "./dom.js";
import { currentState, isFree, previousState, subscribe } from "./store.js";

const TERM_COLOURS = 6;

/** @typedef {{ name: string, down: boolean, log: Log }} Row */

/**
 * Highlights a value that the last step has changed.
 * @param {boolean} isNew
 * @param {string} text
 */
export const marked = (isNew, text) => (isNew ? h("mark", { title: "changed by this step" }, text) : text);

/**
 * The ballot that a process with a log has promised, if its protocol has ballots and not terms.
 * @param {Panel} panel
 */
export const ballotOf = ({ facts }) => (facts.some(({ value }) => value.log) ? facts.find(({ name }) => name === "promised") : undefined);

/**
 * @param {State} state
 * @returns {Row[]}
 */
const rowsOf = (state) => state.panels.flatMap(({ name, down = false, facts }) =>
  facts.flatMap(({ value: { log } }) => (log ? [{ name, down, log }] : [])));

/**
 * The named indices, by column and row. A mark such as `nextIndex[server 2]` goes into the row of
 * server 2, in a column that names the process that keeps it.
 * @param {Row[]} rows
 */
function markColumns(rows) {
  /** @type {Map<string, Map<string, number>>} */
  const columns = new Map();
  for (const { name: owner, log } of rows) {
    for (const { name, index } of log.marks) {
      const [, variable, process] = name.match(/^(.+)\[(.+)\]$/) ?? [];
      const [column, row] = process ? [`${owner}’s ${variable}`, process] : [name, owner];
      columns.set(column, (columns.get(column) ?? new Map()).set(row, index));
    }
  }
  return columns;
}

/**
 * @param {Log} log
 * @param {Log | undefined} old
 * @param {number} index
 */
function cell(log, old, index) {
  if (index <= log.snapshot) return h("td", { class: "compacted" }, "snapshot");
  const entry = log.entries[index - log.snapshot - 1];
  if (!entry) return h("td");
  const isNew = old != null && JSON.stringify(old.entries[index - old.snapshot - 1]) !== JSON.stringify(entry);
  const isCommitted = index <= (log.marks[0]?.index ?? 0);
  const classes = ["entry", `term${entry.term % TERM_COLOURS}`, isCommitted && "committed", !entry.durable && "volatile"];
  const title = `${entry.words}: ${isCommitted ? "" : "not known to be "}committed, ${entry.durable ? "" : "not yet "}on disk`;
  const epoch = currentState().panels.some(ballotOf) ? "ballot" : "term";
  return h("td", {}, h("div", { class: classes.filter(Boolean).join(" "), title }, h("b", {}, `${epoch} ${entry.term}:`), " ", marked(isNew, entry.words)));
}

function showLogs() {
  const before = previousState();
  const [rows, oldRows] = [rowsOf(currentState()), before ? rowsOf(before) : []];
  $("logs").hidden = !rows.length;
  if (!rows.length) return;
  const first = Math.max(1, Math.min(...rows.map(({ log }) => log.snapshot)));
  const last = Math.max(first, ...rows.map(({ log }) => log.snapshot + log.entries.length));
  const indices = Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
  const [columns, oldColumns] = [[...markColumns(rows)], markColumns(oldRows)];
  const head = h("tr", {},
    h("th", { scope: "col" }, "log index"),
    indices.map((index) => h("th", { scope: "col", class: "index" }, String(index))),
    columns.map(([name]) => h("th", { scope: "col", class: "mark" }, name)));
  const body = rows.map(({ name, down, log }) => h("tr", {},
    h("th", { scope: "row" }, down ? `${name} (down)` : name),
    indices.map((index) => cell(log, oldRows.find((row) => row.name === name)?.log, index)),
    columns.map(([column, values]) => {
      const value = values.get(name);
      const isNew = before != null && oldColumns.get(column)?.get(name) !== value;
      return h("td", { class: "mark" }, value != null && marked(isNew, String(value)));
    })));
  const caption = h("caption", {}, "A thick border marks a committed entry, and a dashed border an entry that is not on disk.");
  fill($("logs"), h("table", {}, caption, h("thead", {}, head), h("tbody", {}, body)));
  if (isFree()) $("logs").scrollLeft = $("logs").scrollWidth;
}

subscribe("step", showLogs);
