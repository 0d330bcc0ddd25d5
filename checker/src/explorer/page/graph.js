// The dialog with the graph of states. The server computes the layout.

import { $, count, fill, h, newTickets, svg } from "./dom.js";
import { statusOf } from "./picture.js";
import { ask, runUrl } from "./source.js";
import { announce, page, subscribe } from "./store.js";
import { setGraphSize, showWholeGraph } from "./zoom.js";

const dialog = /** @type {HTMLDialogElement} */ ($("graph-dialog"));
const requests = newTickets();
/** The server leaves this margin above and to the left of the graph. In pixels. */
const MARGIN = 8;

/**
 * @param {{ centre: Point, size: Point }} box
 * @param {HTMLElement} label
 */
const placed = ({ centre: [x, y], size: [width, height] }, label) =>
  svg("foreignObject", { x: x - width / 2, y: y - height / 2, width, height }, label);

/** @param {GraphEdge} edge */
function drawEdge({ points }) {
  // Each inner point becomes the control point of a curve.
  const curves = points.slice(1, -1).map(([x, y], place) => {
    const [nextX, nextY] = points[place + 2];
    return `Q${x} ${y} ${(x + nextX) / 2} ${(y + nextY) / 2}`;
  });
  const d = `M${points[0]} ${curves.join(" ")} L${points.at(-1)}`;
  return svg("path", { class: "edge", d, "marker-end": "url(#arrowhead)" });
}

/** @param {GraphEdge} edge */
function drawAction(edge) {
  const [first, ...others] = edge.actions;
  const text = others.length ? `${first} (or ${others.length} more)` : first;
  return placed(edge, h("div", { class: "action", title: edge.actions.join("\n") }, h("span", {}, text)));
}

/** @param {Panel} panel */
function summaryOf(panel) {
  const log = panel.facts.find(({ value }) => value.log)?.value.log;
  const last = log ? log.snapshot + log.entries.length : 0;
  const marks = last ? [`log ${last}`, ...(log?.marks ?? []).slice(0, 1).map(({ name, index }) => `${name} ${index}`)] : [];
  return [statusOf(panel), ...marks].filter(Boolean).join(", ");
}

/**
 * @param {GraphNode} node
 * @param {GraphNode} current
 */
function drawNode(node, current) {
  const { run, words, processes, messages, violates } = node;
  const violations = violates.map((place) => `violates: ${page.subject.claims[place].title}`);
  const classes = ["node", violates.length && "bad", node.is_cut_off && "cut-off"].filter(Boolean).join(" ");
  const lines = processes.map((panel, place) => {
    const differs = JSON.stringify(panel) !== JSON.stringify(current.processes[place]);
    // A model without processes has one card, which has room for all its values.
    const [name, text] = processes.length > 1 ? [`${panel.name} `, summaryOf(panel)] : ["", words[0]];
    return h("div", { class: processes.length > 1 && "line" }, h(differs ? "mark" : "span", {}, h("b", {}, name), text));
  });
  const network = messages != null && `${messages} ${messages === 1 ? "message" : "messages"} in flight`;
  const footer = violations[0] ?? [node === current && "current state", network].filter(Boolean).join(", ");
  const attributes = { href: `#/steps/${run}`, class: classes, draggable: "false", "aria-current": node === current && "true" };
  return placed(node, h("a", { ...attributes, title: [...violations, ...words].join("\n") }, lines, h("div", { class: "line why" }, footer)));
}

/** @param {{ graph: StateGraph, current: number }} response */
function drawGraph({ graph: { nodes, edges, is_complete: isComplete }, current }) {
  const boxes = [...nodes, ...edges, ...edges.flatMap(({ points }) => points.map((centre) => ({ centre, size: [2, 2] })))];
  const [width, height] = [0, 1].map((axis) => Math.max(...boxes.map(({ centre, size }) => centre[axis] + size[axis] / 2)) + MARGIN);
  const arrowhead = svg("marker", { id: "arrowhead", viewBox: "0 0 8 8", refX: 8, refY: 4, markerUnits: "userSpaceOnUse", markerWidth: 8, markerHeight: 8, orient: "auto" },
    svg("path", { d: "M0 0L8 4L0 8z" }));
  const size = isComplete
    ? `All ${count(nodes.length)} reachable states.`
    : "The last steps of the run, the current state and its nearest successors. A dashed state has transitions that are not shown.";
  fill($("graph-size"), `${size} Highlighted processes differ from the current state. Click a state to go there. Drag to move, and scroll or pinch to zoom.`);
  fill($("graph"), svg("svg", { role: "group", "aria-label": "States" },
    arrowhead, edges.map(drawEdge), edges.map(drawAction), nodes.map((node) => drawNode(node, nodes[current]))));
  setGraphSize([width, height]);
  // A complete graph has the same layout for every current state, so it keeps the user's view.
  if (!isComplete) showWholeGraph();
  const state = /** @type {HTMLElement} */ ($("graph").querySelector("[aria-current]"));
  state.focus({ preventScroll: true });
}

async function showGraph() {
  if (!dialog.open) return;
  const [isLatest, run] = [requests(), { numbers: page.numbers.slice(0, page.at + 1), cycle: null }];
  await ask(runUrl("graph", page.selection ?? "", run)).then(
    (response) => isLatest() && drawGraph(response),
    (error) => fill($("graph"), error.message));
}

function openGraph() {
  announce("user");
  fill($("graph-size"), "Laying out the states.");
  fill($("graph"), h("progress", { "aria-label": "laying out" }));
  dialog.showModal();
  showWholeGraph();
  showGraph();
}

$("show-graph").onclick = openGraph;
subscribe("step", showGraph);
subscribe("subject", () => dialog.close());
subscribe("front", () => dialog.close());
