// The next actions: those that are enabled, and those that a bound disables.

import { $, h, refill } from "./dom.js";
import { makesProgress, remarkOn, stabilisationNote, stabilises } from "./findings.js";
import { continued, move, visit } from "./navigation.js";
import { currentState, page, subscribe } from "./store.js";
import { isInTour } from "./tour.js";

/** The list shows this many of a bound's actions. The picture's menus have all of them. */
const DISABLED_SHOWN = 3;

/**
 * @param {Next} next
 * @param {string} label
 */
export function actionButton(next, label = next.words) {
  // A shorter run would end the tour.
  const onclick = () => (isInTour() && next.number === page.numbers[page.at + 1] ? move(page.at + 1) : visit(continued(next.number ?? 0)));
  return h("button", { "data-key": next.words, class: !makesProgress(next) && "repeated", onclick }, label + remarkOn(next));
}

/**
 * @param {string[]} labels
 * @param {...import("./dom.js").Child} why
 */
export function disabledActions(labels, ...why) {
  const buttons = labels.map((label) => h("button", { disabled: true }, label));
  return h("div", { class: "disabled" }, buttons, h("p", { class: "why" }, why));
}

/**
 * Disabled buttons, with their bound and a button that raises it and keeps the run.
 * @param {Bound} bound
 * @param {string[]} labels
 */
export function boundedActions({ changes, query, run }, labels) {
  const now = changes.map(({ flag, from }) => `${flag.slice(2)} = ${from}`).join(", ");
  const verb = typeof changes[0].from === "number" ? "raise" : "set";
  const label = `${verb} ${changes.map(({ flag, to }) => `${flag.slice(2)} to ${to}`).join(" and ")}`;
  const tour = new URLSearchParams(page.query).get("tour");
  const address = `?${query}${tour ? `&tour=${encodeURIComponent(tour)}` : ""}#/steps/${run}`;
  const raise = h("button", { "data-key": label, onclick: () => visit(address) }, label);
  return disabledActions(labels, `Disabled by ${now}. `, raise);
}

/**
 * The running timers that cannot fire, although no single parameter disables them.
 * @param {number} [process] Without it, those of all processes.
 */
export function waitingTimers(process) {
  const { scene, next } = currentState();
  if (!page.bounds) return null;
  const explained = [...next, ...page.bounds.flatMap(({ actions }) => actions)].map(({ words }) => words);
  const timers = (scene?.timers ?? []).filter(([owner, words]) => (process ?? owner) === owner && !explained.includes(words));
  const why = "The timer is running, but the model’s timing assumptions or bounds do not let it fire here.";
  return timers.length ? disabledActions(timers.map(([, words]) => words), why) : null;
}

/**
 * The actions that the model's bounds disable, unless a parameter explains them.
 * @param {(action: Next) => boolean} isWanted
 */
export function beyondBounds(isWanted) {
  const explained = (page.bounds ?? []).flatMap(({ actions }) => actions).map(({ words }) => words);
  const disabled = currentState().next.filter((next) => next.is_bounded && isWanted(next) && !explained.includes(next.words));
  return disabled.length ? disabledActions(disabled.map(({ words }) => words), "This would exceed the size of the model.") : null;
}

/** @param {Bound} bound */
function shortened(bound) {
  const words = bound.actions.map((action) => action.words);
  const shown = bound.actions[0].kind === "fault" ? 1 : DISABLED_SHOWN;
  const labels = words.slice(0, shown);
  if (words.length > shown) labels[shown - 1] += ` (and ${words.length - shown} more)`;
  return boundedActions(bound, labels);
}

/**
 * @param {string} name
 * @param {(HTMLElement | null)[]} items
 * @param {string} [kind]
 */
const group = (name, items, kind) => items.some(Boolean) && h("fieldset", { class: kind }, h("legend", {}, name), items);

function showActions() {
  const { next, panels } = currentState();
  const enabled = next.filter(({ number }) => number != null).toSorted((one, other) => Number(makesProgress(other)) - Number(makesProgress(one)));
  /** @param {(action: Next) => boolean} isWanted */
  const buttons = (isWanted) => enabled.filter(isWanted).map((action) => actionButton(action));
  /** @param {number | undefined} place */
  const ofProcess = (place) => buttons(({ kind, process }) => process === place && kind !== "fault");
  const panics = next.filter(({ panic }) => panic);
  const idle = next.filter(({ number, panic, is_bounded }) => number == null && !panic && !is_bounded);
  /** @param {Bound} bound */
  const rank = ({ actions: [{ kind }] }) => (kind === "timer" ? 0 : kind === "fault" ? 2 : 1);
  const bounds = (page.bounds ?? []).toSorted((one, other) => rank(one) - rank(other));
  $("next").setAttribute("aria-busy", `${!page.bounds}`);
  refill($("next"),
    panels.map((panel, place) => group(panel.name, ofProcess(place))),
    group(enabled.some(({ process }) => process != null) ? "other actions" : "actions", ofProcess(undefined)),
    group("faults and recoveries", buttons((action) => action.kind === "fault" && !stabilises(action)), "faults"),
    enabled.some(stabilises) && group("stabilisation", [stabilisationNote(), ...buttons(stabilises)]),
    panics.map(({ words, panic }) => h("p", { class: "violated" }, `${words}: the model panics with “${panic}”`)),
    !enabled.length && !panics.length && h("p", {}, "No action changes this state."),
    group("disabled by a bound", [beyondBounds(() => true), waitingTimers(), ...bounds.map(shortened)], "bounds"),
    idle.length > 0 && h("details", {},
      h("summary", { "data-key": "idle" }, `actions without effect (${idle.length})`),
      idle.map((action) => h("p", {}, action.words + remarkOn(action)))));
}

subscribe("step", showActions);
subscribe("step", () => $("next").scrollTo(0, 0));
subscribe("bounds", showActions);
