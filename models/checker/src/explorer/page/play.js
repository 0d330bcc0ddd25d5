// The Play button. It replays the run, and at the end of the run the server takes random steps.

import { $, complain, count, fill, h, newTickets } from "./dom.js";
import { extend, requestBounds, showStep } from "./navigation.js";
import { ask, recording, runUrl } from "./source.js";
import { announce, isFree, lastStep, page, subscribe } from "./store.js";

/** A higher speed takes several steps per frame. Browsers limit how often the URL may change. */
const FRAMES_PER_SECOND = 8;
/** Each step of a bounded instance fetches the whole run. */
const STEPS_MAX = 300;
/** The URL holds the run, and the server keeps its states. */
export const FREE_STEPS_MAX = 10000;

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
  const { parameters } = page;
  pause(`${why} `, parameters?.offers_free_play && !isFree()
    ? h("a", { href: `?${parameters.query}&play=free` }, "Lift the bounds in free play.")
    : h("a", { href: `#/steps/${page.numbers[0]}` }, "Start a new run."));
}

/**
 * @param {number} steps
 * @param {() => boolean} isPlaying
 */
async function takeRandomSteps(steps, isPlaying) {
  const most = isFree() ? FREE_STEPS_MAX : STEPS_MAX;
  if (page.at >= most) return finish(`Play has reached its limit of ${count(most)} steps.`);
  const query = `${page.selection}&steps=${Math.min(steps, most - page.at)}&faults=${faults.checked}`;
  /** @type {Played} */
  const { actions, halt } = await ask(runUrl("play", query, page));
  if (actions.length && isPlaying()) await extend(actions, isPlaying);
  if (!halt || !isPlaying()) return;
  if (halt === "violation") return pause("A property is violated.");
  finish(isFree() ? "Play has no step left within the limits above." : "No fair action is enabled in this instance.");
}

/** @param {boolean} isReplay */
async function play(isReplay) {
  const isPlaying = plays();
  while (isPlaying()) {
    const steps = Math.ceil(Number(speed.value) / FRAMES_PER_SECOND);
    const frame = new Promise((resolve) => setTimeout(resolve, (1000 * steps) / Number(speed.value)));
    if (page.at < lastStep()) await showStep(page.at + steps);
    else if (page.cycle != null && page.cycle < lastStep()) await showStep(page.cycle + 1);
    else if (isReplay) pause();
    else await takeRandomSteps(steps, isPlaying);
    await frame;
  }
}

export function togglePlay() {
  if (page.isPlaying) return pause();
  announce("user");
  if (recording && page.at === lastStep()) showStep(0);
  const isReplay = Boolean(recording) || page.at < lastStep();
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
if (recording) $("play").title = "Replay the run (space)";
// A step would replace the button under the pointer before the click ends.
for (const id of ["cluster", "next"]) $(id).addEventListener("pointerdown", () => page.isPlaying && pause());
subscribe("user", () => pause());
// Most planted bugs need a fault or a false timeout to do harm.
subscribe("subject", () => (faults.checked = page.subject.about.mutant != null));
