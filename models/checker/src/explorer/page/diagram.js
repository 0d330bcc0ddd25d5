// The sequence diagram of the run.

import { $, attempt, h, newTickets, reveal } from "./dom.js";
import { move } from "./navigation.js";
import { fetchDiagram, runUrl } from "./source.js";
import { isOpen, page, subscribe } from "./store.js";

const requests = newTickets();
const isLight = matchMedia("(prefers-color-scheme: light)");
/** The space that the lanes' names take above the current row, in pixels. */
const MARGIN = 56;

async function draw() {
  if (!isOpen()) return;
  const [isLatest, selection] = [requests(), page.selection ?? ""];
  const look = { width: Math.floor($("side").clientWidth) - 40, colours: isLight.matches ? "light" : "dark" };
  const diagram = await fetchDiagram(selection, page, look);
  if (!isLatest()) return;
  $("diagram-section").hidden = !diagram;
  // The server has escaped all text in the diagram.
  $("diagram").innerHTML = diagram ?? "";
  $("export").setAttribute("href", runUrl("diagram", `${selection}&colours=${look.colours}`, page));
  pinNames();
  for (const row of rows()) row.addEventListener("click", () => move(Number(row.dataset.step)));
  markCurrentRow();
}

const rows = () => /** @type {SVGElement[]} */ ([...$("diagram").querySelectorAll(".quorate-beat")]);

/** Lays a copy of the lanes' names over the diagram, which stays in view while it scrolls. */
function pinNames() {
  const original = $("diagram").querySelector("svg");
  const lane = /** @type {SVGLineElement | null | undefined} */ (original?.querySelector(".quorate-lane"));
  if (!original || !lane) return;
  const names = /** @type {SVGSVGElement} */ (original.cloneNode(false));
  names.setAttribute("height", `${lane.y1.baseVal.value}`);
  names.setAttribute("viewBox", `0 0 ${original.viewBox.baseVal.width} ${lane.y1.baseVal.value}`);
  names.setAttribute("aria-hidden", "true");
  names.append(...[...original.querySelectorAll(".quorate-name")].map((name) => name.cloneNode(true)));
  $("diagram").prepend(h("div", { class: "names" }, names));
}

function markCurrentRow() {
  for (const row of rows()) row.classList.toggle("here", Number(row.dataset.step) === page.at);
  const row = $("diagram").querySelector(".here");
  if (row) reveal($("diagram"), row, MARGIN);
}

let width = innerWidth;
addEventListener("resize", () => {
  if (innerWidth !== width) attempt(draw)();
  width = innerWidth;
});
isLight.addEventListener("change", attempt(draw));
subscribe("run", attempt(draw));
subscribe("step", markCurrentRow);
