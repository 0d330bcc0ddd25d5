// The sequence diagram of the run.

import { $, afterClick, attempt, reveal } from "./dom.js";
import { pinNames } from "./lanes.js";
import { move } from "./navigation.js";
import { fetchDiagram, runUrl } from "./source.js";
import { isOpen, page, subscribe } from "./store.js";

let [requested, shown] = [0, 0];
const isLight = matchMedia("(prefers-color-scheme: light)");
/** The space that the lanes' names take above the current row, in pixels. */
const MARGIN = 56;

async function draw() {
  if (!isOpen()) return;
  const [request, selection] = [++requested, page.selection ?? ""];
  const look = { width: Math.floor($("side").clientWidth) - 40, colours: isLight.matches ? "light" : "dark" };
  const run = { numbers: page.numbers, cycle: page.cycle };
  const diagram = await fetchDiagram(selection, run, look);
  await afterClick();
  // Play may ask faster than the server draws. Any diagram that is newer than the shown one helps.
  if (request < shown || selection !== page.selection) return;
  shown = request;
  $("diagram-section").hidden = !diagram;
  // The server has escaped all text in the diagram.
  $("diagram").innerHTML = diagram ?? "";
  $("export").setAttribute("href", runUrl("diagram", `${selection}&colours=${look.colours}`, run));
  pinNames($("diagram"));
  for (const row of rows()) row.addEventListener("click", () => move(Number(row.dataset.step)));
  markCurrentRow();
}

const rows = () => /** @type {SVGElement[]} */ ([...$("diagram").querySelectorAll(".quorate-beat")]);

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
