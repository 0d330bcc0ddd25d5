// Replicated logs as one table: a row for each process, and a column for each index.

import { headline, marked, roleOf } from "./cards.js";
import { $, fill, h } from "./dom.js";

const TERM_COLOURS = 6;

/** @typedef {{ name: string, role: string, term: string, log: Log }} Row */

/**
 * The ballot that a process with a log has promised, if its protocol has ballots and not terms.
 * @param {Panel} panel
 */
export const ballotOf = ({ facts }) => (facts.some(({ value }) => value.log) ? facts.find(({ name }) => name === "promised") : undefined);

/**
 * @param {State} state
 * @returns {Row[]}
 */
const rowsOf = (state) => state.panels.flatMap((panel) => {
  const term = panel.facts.find(({ name }) => name === "currentTerm") ?? ballotOf(panel);
  const status = { name: panel.name, role: panel.down ? "down" : roleOf(panel), term: term ? headline(term) : "" };
  return panel.facts.flatMap(({ value: { log } }) => (log ? [{ ...status, log }] : []));
});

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
 * @param {string} epoch The protocol's word for a term.
 */
function cell(log, old, index, epoch) {
  if (index <= log.snapshot) return h("td", { class: "compacted" }, "snapshot");
  const entry = log.entries[index - log.snapshot - 1];
  if (!entry) return h("td");
  const isNew = old != null && JSON.stringify(old.entries[index - old.snapshot - 1]) !== JSON.stringify(entry);
  const isCommitted = index <= (log.marks[0]?.index ?? 0);
  const classes = ["entry", `term${entry.term % TERM_COLOURS}`, isCommitted && "committed", !entry.durable && "volatile"];
  const title = `${entry.words}: ${isCommitted ? "" : "not known to be "}committed, ${entry.durable ? "" : "not yet "}on disk`;
  return h("td", {}, h("div", { class: classes.filter(Boolean).join(" "), title }, h("b", {}, `${epoch} ${entry.term}:`), " ", marked(isNew, entry.words)));
}

/** @param {StateView} view */
export function showLogs({ state, previous }) {
  const [rows, oldRows] = [rowsOf(state), previous ? rowsOf(previous) : []];
  const epoch = state.panels.some(ballotOf) ? "ballot" : "term";
  $("logs").hidden = !rows.length;
  if (!rows.length) return;
  const first = Math.max(1, Math.min(...rows.map(({ log }) => log.snapshot)));
  const last = Math.max(first, ...rows.map(({ log }) => log.snapshot + log.entries.length));
  const indices = Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
  const [columns, oldColumns] = [[...markColumns(rows)], markColumns(oldRows)];
  const head = h("tr", {},
    h("td"), h("th", { scope: "col" }, "role"), h("th", { scope: "col" }, epoch),
    indices.map((index) => h("th", { scope: "col", class: "index" }, `${epoch === "term" ? "index" : "slot"} ${index}`)),
    columns.map(([name]) => h("th", { scope: "col", class: "mark" }, name)));
  const body = rows.map(({ name, role, term, log }) => {
    const old = oldRows.find((row) => row.name === name);
    return h("tr", { class: role === "down" && "down" },
      h("th", { scope: "row" }, name),
      h("td", { class: "status" }, marked(old != null && old.role !== role, role)),
      h("td", { class: "status" }, marked(old != null && old.term !== term, term)),
      indices.map((index) => cell(log, old?.log, index, epoch)),
      columns.map(([column, values]) => {
        const value = values.get(name);
        const isNew = previous != null && oldColumns.get(column)?.get(name) !== value;
        return h("td", { class: "mark" }, value != null && marked(isNew, String(value)));
      }));
  });
  const caption = h("caption", {}, "Thick border: known to be committed. Dashed: not on disk. Underlined: just changed.");
  fill($("logs"), h("table", {}, caption, h("thead", {}, head), h("tbody", {}, body)));
}
