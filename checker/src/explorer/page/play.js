// The Play button. It replays the run, and at the end of the run the server takes random steps.

import { $, complain, count, fill, h, newTickets } from "./dom.js";
import { extend, requestBounds, showStep } from "./navigation.js";
import { ask, runUrl } from "./source.js";
import { announce, lastStep, page, subscribe } from "./store.js";

/** A higher speed takes several steps per frame. Browsers limit how often the URL may change. */
const FRAMES_PER_SECOND = 8;
/** The server replays the whole run for each step. */
const STEPS_MAX = 300;

const speed = /** @type {HTMLSelectElement} */ ($("speed"));
const faults = /** @type {HTMLInputElement} */ ($("faults"));
const plays = newTickets();

/** @param {...import("./dom.js").Child} why */
function pause(...why) {
  plays();
  fill($("paused"), why);
  fill($("play"), "play");
  if (!page.isPlaying) return;
  page.isPlaying = false;
  requestBounds();
}

/**
 * Pauses at the end of what Play can do, with a link to a way forward.
 * @param {string} why
 */
function finish(why) {
  pause(`${why} `, h("a", { href: `#/steps/${page.numbers[0]}` }, "Start a new run."));
}

/**
 * @param {number} steps
 * @param {() => boolean} isPlaying
 */
async function takeRandomSteps(steps, isPlaying) {
  if (page.at >= STEPS_MAX) return finish(`Play has reached its limit of ${count(STEPS_MAX)} steps.`);
  const query = `${page.selection}&steps=${Math.min(steps, STEPS_MAX - page.at)}&faults=${faults.checked}`;
  /** @type {Played} */
  const { actions, halt } = await ask(runUrl("play", query, page));
  if (actions.length && isPlaying()) await extend(actions, isPlaying);
  if (!halt || !isPlaying()) return;
  if (halt === "violation") return pause("A property is violated.");
  finish("No fair action is enabled in this instance.");
}

/** @param {boolean} isReplay */
async function play(isReplay) {
  const isPlaying = plays();
  while (isPlaying()) {
    const steps = Math.ceil(Number(speed.value) / FRAMES_PER_SECOND);
    const frame = new Promise((resolve) => setTimeout(resolve, (1000 * steps) / Number(speed.value)));
    if (page.at < lastStep()) showStep(page.at + steps);
    else if (page.cycle != null && page.cycle < lastStep()) showStep(page.cycle + 1);
    else if (isReplay) pause();
    else await takeRandomSteps(steps, isPlaying);
    await frame;
  }
}

export function togglePlay() {
  if (page.isPlaying) return pause();
  announce("user");
  const isReplay = page.at < lastStep();
  // The back button returns to the run without the random steps.
  if (!isReplay) history.pushState(null, "", location.href);
  page.isPlaying = true;
  fill($("play"), "pause");
  play(isReplay).catch((error) => {
    pause();
    complain(error);
  });
}

$("play").onclick = togglePlay;
// A step would replace the button under the pointer before the click ends.
for (const id of ["cluster", "next"]) $(id).addEventListener("pointerdown", () => page.isPlaying && pause());
subscribe("user", () => pause());
subscribe("error", () => pause());
// Most planted bugs need a fault or a false timeout to do harm.
subscribe("subject", () => (faults.checked = page.subject.about.mutant != null));
