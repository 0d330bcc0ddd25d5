// The text and the buttons of a guided tour.

import { addressOfStop, selectionOf, writeRun } from "./address.js";
import { $, attempt, fill, h, setAvailable } from "./dom.js";
import { move, visit } from "./navigation.js";
import { ask } from "./source.js";
import { page, subscribe } from "./store.js";

/** The stop at which the user has last been. */
let latest = { title: "", stop: 0 };

/** @param {Stop} stop */
const isOfRun = (stop) => selectionOf(stop.subject) === page.selection && stop.run === writeRun(page);

/** The position of the last stop on the way to the current state, or -1 outside the tour. */
function currentStop() {
  const stops = page.tour?.stops ?? [];
  const passed = stops.findLastIndex((stop) => isOfRun(stop) && stop.at <= page.at);
  return passed >= 0 ? passed : stops.findIndex(isOfRun);
}

/** @param {Stop | undefined} stop */
function openStop(stop) {
  if (stop && isOfRun(stop)) move(stop.at);
  else if (stop) visit(addressOfStop(stop));
}

/**
 * Opens the next or the previous stop. Outside the tour, "next" returns to the latest stop.
 * @param {1 | -1} direction
 */
export function turnTour(direction) {
  if (isInTour()) openStop(page.tour?.stops[currentStop() + direction]);
  else if (direction > 0) openStop(page.tour?.stops[latest.stop]);
}

export const isInTour = () => currentStop() >= 0;

/** Offers the tour that follows this one on the front page. */
async function offerNextTour() {
  /** @type {Front} */
  const { cards } = await ask("/api/front");
  const tours = cards.flatMap((card) => card.tours.map((it) => ({ model: card.model, ...it })));
  const next = tours[tours.findIndex(({ title }) => title === page.tour?.title) + 1];
  const link = next && h("a", { href: `?${new URLSearchParams({ model: next.model, tour: next.tour })}` }, `Next tour: ${next.title}`);
  fill($("tour-end"), "This is the last stop. ", link ?? h("a", { href: "?front" }, "All tours and models"));
}

/** The buttons stay in the document, so that they keep the focus. */
function showTour() {
  const [{ tour }, here] = [page, currentStop()];
  $("tour").hidden = !tour;
  if (!tour) return;
  if (latest.title !== tour.title) {
    fill($("tour-end"), "This is the last stop.");
    attempt(offerNextTour)();
  }
  if (here >= 0 || latest.title !== tour.title) latest = { title: tour.title, stop: Math.max(here, 0) };
  $("tour-end").hidden = here < tour.stops.length - 1;
  const text = here < 0 ? "You have left the tour." : tour.stops[here].text;
  if ($("tour-text").textContent !== text) fill($("tour-text"), text);
  fill($("tour-title"), tour.title);
  fill($("tour-place"), here >= 0 && `${here + 1} of ${tour.stops.length}`);
  fill($("tour-next"), here < 0 ? `back to stop ${latest.stop + 1}` : "next");
  setAvailable("tour-back", here > 0);
  setAvailable("tour-next", here < tour.stops.length - 1);
}

$("tour-back").onclick = () => turnTour(-1);
$("tour-next").onclick = () => turnTour(1);
subscribe("step", showTour);
