// The list of the run's steps, the events of the current step, and the controls that move in the run.

import { fragmentOf } from "./address.js";
import { $, fill, h, refill, reveal, setAvailable } from "./dom.js";
import { rankedViolations } from "./findings.js";
import { move, visit } from "./navigation.js";
import { currentState, lastStep, page, subscribe } from "./store.js";
import { isInTour, turnTour } from "./tour.js";

/**
 * @param {State} state
 * @param {number} at
 */
function stepItem(state, at) {
  const violation = rankedViolations(page.run, page.subject, page.property).at(0);
  const ending = violation?.step === at && h("span", { class: "ending" }, `✗ violates “${page.subject.claims[violation.claim].title}”`);
  const button = h("button", { "data-at": at, "data-key": at, onclick: () => move(at) },
    h("span", { class: "number" }, at > 0 && String(at)),
    h("span", {}, state.action?.words ?? "start", ending));
  return h("li", {}, button);
}

function initialStates() {
  const total = page.run.initial_states;
  if (total < 2) return null;
  const options = Array.from({ length: total }, (_, start) =>
    h("option", { value: start, selected: start === page.numbers[0] }, `${start + 1} of ${total}`));
  const select = h("select", { "data-key": "initial" }, options);
  select.onchange = () => visit(fragmentOf({ numbers: [Number(select.value)], cycle: null }));
  return h("label", {}, "initial state ", select);
}

/** @param {boolean} loops */
function fairnessNote(loops) {
  const { cycle, fairness = [] } = page.run;
  if (cycle == null) return null;
  const isFair = fairness.every(({ kept }) => kept);
  if (isFair && !loops) {
    const why = "The run stutters forever: no fair action is enabled in its last state. Other actions may be enabled, but they need not be taken.";
    return h("p", { id: "loop" }, why);
  }
  const why = isFair
    ? "The run returns to the state before the bracket, or to one that the model treats as equivalent. The cycle can repeat forever, and it is fair:"
    : "This run cannot continue like this forever, because it is not fair:";
  const assumptions = fairness.map(({ title, strength, words }) => h("li", {}, `${title} (${strength} fairness): ${words}`));
  return h("div", { id: "loop" }, h("p", {}, why), h("ul", {}, assumptions));
}

function showSteps() {
  const items = page.run.states.map(stepItem);
  const cycle = items.splice((page.run.cycle ?? lastStep()) + 1);
  const bracket = cycle.length > 0
    && h("li", { class: "cycle" }, h("p", {}, "these steps repeat forever"), h("ol", { class: "steps" }, cycle));
  refill($("steps"), initialStates(), h("ol", { class: "steps" }, items, bracket), fairnessNote(cycle.length > 0));
}

function showCurrentStep() {
  fill($("place"), `step ${page.at} of ${lastStep()}`);
  $("steps").querySelector("[aria-current]")?.removeAttribute("aria-current");
  const button = $("steps").querySelector(`[data-at="${page.at}"]`);
  button?.setAttribute("aria-current", "step");
  if (button) reveal($("steps"), button, 40);
  setAvailable("first", page.at > 0);
  setAvailable("back", page.at > 0 || isInTour());
  setAvailable("forward", page.at < lastStep() || isInTour());
  setAvailable("last", page.at < lastStep());
  const { action, events = [] } = currentState();
  const items = events.map((event) => h("li", {}, event));
  fill($("events"), h("b", {}, action ? `${page.at}. ${action.words}` : "The initial state"), items.length > 0 && h("ul", {}, items));
}

/**
 * Moves one step. At either end of a run, a tour continues with its neighbouring run.
 * @param {1 | -1} direction
 */
export function advance(direction) {
  const at = page.at + direction;
  if (at >= 0 && at <= lastStep()) move(at);
  else if (isInTour()) turnTour(direction);
}

$("first").onclick = () => move(0);
$("back").onclick = () => advance(-1);
$("forward").onclick = () => advance(1);
$("last").onclick = () => move(Infinity);
subscribe("run", showSteps);
subscribe("step", showCurrentStep);
