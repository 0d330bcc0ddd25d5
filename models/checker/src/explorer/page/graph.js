// The dialog with the graph of the instance's states. The server computes the layout.

import { $, count, fill, h, svg } from "./dom.js";
import { ask, runUrl } from "./source.js";
import { page, subscribe } from "./store.js";

const RADIUS = 14;
const dialog = /** @type {HTMLDialogElement} */ ($("graph-dialog"));

/** @param {GraphEdge} edge */
function drawEdge({ points, actions }) {
  // Each inner point becomes the control point of a curve.
  const curves = points.slice(1, -1).map(([x, y], place) => {
    const [nextX, nextY] = points[place + 2];
    return `Q${x} ${y} ${(x + nextX) / 2} ${(y + nextY) / 2}`;
  });
  const d = `M${points[0]} ${curves.join(" ")} L${points.at(-1)}`;
  return svg("path", { class: "edge", d, "marker-end": "url(#arrowhead)" }, svg("title", {}, actions.join("\n")));
}

/**
 * @param {GraphNode} node
 * @param {number} number
 * @param {boolean} isCurrent
 */
function drawNode({ run, words, violates, is_cut_off: isCutOff, centre: [x, y] }, number, isCurrent) {
  const violations = violates.map((place) => `violates: ${page.subject.claims[place].title}`);
  const classes = ["node", violates.length && "bad", isCutOff && "cut-off"].filter(Boolean).join(" ");
  return svg("a", { href: `#/steps/${run}`, class: classes, "aria-current": isCurrent && "true" },
    svg("title", {}, [`state ${number}`, ...violations, ...words].join("\n")),
    svg("circle", { cx: x, cy: y, r: RADIUS }),
    svg("text", { x, y }, String(number)));
}

/** @param {{ graph: StateGraph, current: number | null }} response */
function drawGraph({ graph: { nodes, edges, is_complete: isComplete }, current }) {
  const points = [...nodes.map(({ centre }) => centre), ...edges.flatMap((edge) => edge.points)];
  const [width, height] = [0, 1].map((axis) => Math.max(...points.map((point) => point[axis])) + 2 * RADIUS);
  const arrowhead = svg("marker", { id: "arrowhead", viewBox: "0 0 8 8", refX: 8, refY: 4, markerWidth: 6, markerHeight: 6, orient: "auto" },
    svg("path", { d: "M0 0L8 4L0 8z" }));
  const size = isComplete
    ? `All ${count(nodes.length)} reachable states.`
    : `The first ${count(nodes.length)} states of a larger instance. A dashed state has transitions that are not shown. Lower the parameters to see a whole graph.`;
  fill($("graph-size"), `${size} The current state is blue, and a state that violates an invariant is red. Click a state to open it.`);
  fill($("graph"), svg("svg", { width, height, viewBox: `0 0 ${width} ${height}`, role: "group", "aria-label": "States" },
    arrowhead, edges.map(drawEdge), nodes.map((node, number) => drawNode(node, number, number === current))));
  ($("graph").querySelector("[aria-current]") ?? $("graph").querySelector(".node"))?.scrollIntoView({ block: "center", inline: "center" });
}

async function openGraph() {
  fill($("graph-size"), "Laying out the states.");
  fill($("graph"), h("progress", { "aria-label": "laying out" }));
  dialog.showModal();
  const run = { numbers: page.numbers.slice(0, page.at + 1), cycle: null };
  await ask(runUrl("graph", page.selection ?? "", run)).then(drawGraph, (error) => fill($("graph"), error.message));
}

$("show-graph").onclick = openGraph;
subscribe("user", () => dialog.close());
