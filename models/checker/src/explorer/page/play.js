// The Play button. It replays the run, and at the end of the run it takes random fair steps.

import { $, fill } from "./dom.js";
import { addressOf, continued, load, requestBounds, showStep } from "./navigation.js";
import { recording } from "./source.js";
import { announce, currentState, lastStep, page, previousState, subscribe } from "./store.js";

const STEP_MILLISECONDS = 800;
/** Each step fetches the whole run, so a run must not grow without limit. */
const STEPS_MAX = 300;
/** Timers have a low weight, so that an election usually ends before the next one starts. */
const WEIGHTS = { delivery: 12, flush: 12, other: 4, request: 4, fault: 2, timer: 0.5 };

let timer = 0;

/**
 * Any action but a new fault may be chosen, so none is postponed forever.
 * @param {Next[]} actions
 */
function randomAction(actions) {
  /** @param {Next} next */
  const isRepair = ({ intervention }) => !intervention || ["recover", "heal"].includes(intervention.type);
  const fair = actions.filter((next) => next.number != null && (next.kind !== "fault" || isRepair(next)));
  let rest = Math.random() * fair.reduce((sum, next) => sum + WEIGHTS[next.kind], 0);
  return fair.find((next) => (rest -= WEIGHTS[next.kind]) < 0)?.number;
}

/** @param {State | null} state */
const violations = (state) => state?.claims.filter(({ standing }) => standing === "violated").length ?? 0;

/** @param {string} why */
function pause(why = "") {
  clearTimeout(timer);
  fill($("paused"), why);
  fill($("play"), "play");
  if (!page.isPlaying) return;
  page.isPlaying = false;
  requestBounds();
}

/** @param {boolean} isReplay */
async function step(isReplay) {
  const loops = page.cycle != null && page.cycle < lastStep();
  if (page.at < lastStep()) showStep(page.at + 1);
  else if (loops) showStep((page.cycle ?? 0) + 1);
  else if (isReplay) return pause();
  else if (page.at >= STEPS_MAX) return pause(`Play stops after ${STEPS_MAX} steps.`);
  else {
    const [number, before] = [randomAction(currentState().next), page.at];
    if (number == null) return pause("No fair action is enabled.");
    history.replaceState(null, "", addressOf(continued(number)));
    await load();
    if (page.at === before) return pause();
    if (violations(currentState()) > violations(previousState())) return pause("A property is violated.");
  }
  clearTimeout(timer);
  if (page.isPlaying) timer = setTimeout(step, STEP_MILLISECONDS, isReplay);
}

export function togglePlay() {
  if (page.isPlaying) return pause();
  announce("user");
  if (recording && page.at === lastStep()) showStep(0);
  const isReplay = Boolean(recording) || page.at < lastStep();
  // The back button returns to the run without the random steps.
  if (!isReplay) history.pushState(null, "", location.href);
  page.isPlaying = true;
  fill($("paused"));
  fill($("play"), "pause");
  step(isReplay);
}

$("play").onclick = togglePlay;
subscribe("user", () => pause());
