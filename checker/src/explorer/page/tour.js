// The text and the buttons of a guided tour.

import { addressOfStop, selectionOf, writeRun } from "./address.js";
import { $, fill, setAvailable } from "./dom.js";
import { move, visit } from "./navigation.js";
import { page, subscribe } from "./store.js";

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
 * Opens the next or the previous stop. Outside the tour, "next" restarts it.
 * @param {1 | -1} direction
 */
export function turnTour(direction) {
  openStop(page.tour?.stops[currentStop() + direction]);
}

export const isInTour = () => currentStop() >= 0;

/** The buttons stay in the document, so that they keep the focus. */
function showTour() {
  const [{ tour }, here] = [page, currentStop()];
  $("tour").hidden = !tour;
  if (!tour) return;
  const text = here < 0 ? "You have left the tour." : tour.stops[here].text;
  if ($("tour-text").textContent !== text) fill($("tour-text"), text);
  fill($("tour-title"), tour.title);
  fill($("tour-place"), here >= 0 && `${here + 1} of ${tour.stops.length}`);
  fill($("tour-next"), here < 0 ? "restart the tour" : "next");
  setAvailable("tour-back", here > 0);
  setAvailable("tour-next", here < tour.stops.length - 1);
}

$("tour-back").onclick = () => turnTour(-1);
$("tour-next").onclick = () => turnTour(1);
subscribe("step", showTour);
