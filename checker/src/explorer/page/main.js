// Starts the page, and handles the keys and the links within it.

import { load, move, moveInAddress, visit } from "./navigation.js";
import { togglePlay } from "./play.js";
import { advance } from "./steps.js";
import { isOpen, page } from "./store.js";

/** @type {Record<string, () => void>} */
const KEYS = {
  ArrowLeft: () => advance(-1),
  ArrowRight: () => advance(1),
  Home: () => move(0),
  End: () => move(Infinity),
  " ": togglePlay,
};

/** @type {Record<string, number>} The steps by which a key moves in a run that is being loaded. */
const STEPS = { ArrowLeft: -1, ArrowRight: 1, Home: -Infinity, End: Infinity };

/** @param {MouseEvent | KeyboardEvent} event */
const hasModifier = (event) => event.ctrlKey || event.altKey || event.metaKey || event.shiftKey;

addEventListener("keydown", (event) => {
  // A click leaves the focus on its control. A list of options still has the keys ↑ and ↓.
  const controls = event.key === " " ? "select, input, dialog, summary, button, a" : "dialog";
  const isHandled = event.defaultPrevented || /** @type {Element} */ (event.target).closest(controls);
  if (isHandled || hasModifier(event) || !KEYS[event.key] || !(isOpen() || page.isLoading)) return;
  event.preventDefault();
  if (page.isLoading && STEPS[event.key]) moveInAddress(STEPS[event.key]);
  else if (isOpen()) KEYS[event.key]();
});

addEventListener("click", (event) => {
  const address = /** @type {Element} */ (event.target).closest("a")?.getAttribute("href");
  if (!address?.match(/^[?#]/) || hasModifier(event)) return;
  event.preventDefault();
  visit(address);
});

for (const button of document.querySelectorAll("dialog .close")) {
  button.addEventListener("click", () => button.closest("dialog")?.close());
}
load();
