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

/** Whether a click has placed the focus, and not the keyboard. */
let isClicked = false;
const CONTROLS = "select, input, summary, button, a";

addEventListener("pointerdown", () => (isClicked = true));

addEventListener("keydown", (event) => {
  if (event.key === "Tab") isClicked = false;
  const target = /** @type {HTMLElement} */ (event.target);
  // A click leaves the focus on its control, which must not take the space bar. A list of options
  // still has the keys ↑ and ↓.
  const isForControl = event.key === " " && (target.closest("#menu") || (target.closest(CONTROLS) && !isClicked));
  const isHandled = event.defaultPrevented || isForControl || target.closest("dialog");
  if (isHandled || hasModifier(event) || !KEYS[event.key] || !(isOpen() || page.isLoading)) return;
  event.preventDefault();
  // Some browsers press a focused button when the key is released.
  if (event.key === " " && target.closest(CONTROLS)) target.blur();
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
