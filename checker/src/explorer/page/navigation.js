// Keeps the page's state and its URL in step.

import { addressOfStop, fragmentOf, runOfFragment, selectionOf } from "./address.js";
import { afterClick, complain, newTickets, showLoading } from "./dom.js";
import { ask, fetchRun, fetchSubject, fetchTour, nameModel, refuseAddress, runUrl, sharedStates } from "./source.js";
import { announce, isOpen, lastStep, page, subscribe } from "./store.js";

/** Holding an arrow key must not request the bounds of every state. In milliseconds. */
const BOUNDS_DELAY = 80;

const loads = newTickets();
const boundRequests = newTickets();

/** @param {boolean} isLoading */
function setLoading(isLoading) {
  page.isLoading = isLoading;
  showLoading(isLoading);
}

/** Shows what the URL names. */
export async function load() {
  const isLatest = loads();
  setLoading(true);
  try {
    const change = await prepare();
    if (!isLatest()) return;
    setLoading(false);
    complain(null);
    change();
  } catch (error) {
    if (isLatest()) closeModel(error);
  }
}

/**
 * Replaces the model by an error. The page must show neither another run than its address names,
 * nor the verdicts of a server that has stopped.
 * @param {unknown} error
 */
export function closeModel(error) {
  loads();
  setLoading(false);
  refuseAddress(error);
  page.selection = null;
  document.body.dataset.view = "error";
  announce("error");
}

/** @param {string} fragment A run of the open model. */
export const addressOf = (fragment) => `${location.pathname}${page.query}${fragment}`;

/** @param {boolean} isBare Whether the URL has neither a query nor a fragment. */
async function wantsFront(isBare) {
  if (!isBare && location.search !== "?front") return false;
  /** @type {Front} */
  const front = await ask("/api/front");
  return isBare ? front.shows_cards : front.cards.length > 0;
}

/** Fetches what the URL needs, and returns the function that shows it. */
async function prepare() {
  const isBare = !location.search && !location.hash;
  if (await wantsFront(isBare)) {
    return () => {
      page.selection = null;
      document.body.dataset.view = "front";
      announce("front");
    };
  }
  await nameModel();
  const tour = await fetchTour(location.search);
  const startsTour = tour?.stops.length && (isBare || !location.hash);
  if (startsTour) history.replaceState(null, "", addressOfStop(tour.stops[0]));
  const [query, selection] = [location.search, selectionOf(location.search)];
  const { numbers, cycle, property, at } = runOfFragment(location.hash);
  // Without a run, the subject opens again, so that a mutant goes to its counterexample.
  const opened = selection === page.selection && location.hash ? null : await fetchSubject(selection);
  const shown = wantedStep({ numbers, at });
  const known = selection === page.selection ? sharedStates(page.run, page, numbers) : [];
  const run = await fetchRun(selection, { numbers, cycle }, known);
  return () => {
    Object.assign(page, { selection, query, tour, run, numbers, cycle, property, at: shown, bounds: null });
    document.body.dataset.view = "model";
    if (opened) {
      [page.subject, page.parameters, page.search] = opened;
      announce("subject");
    }
    announce("run");
    announce("step");
    // Keys may have changed the address during the load.
    const wanted = wantedStep(runOfFragment(location.hash));
    if (wanted !== shown) showStep(wanted);
  };
}

/** @param {{ numbers: number[], at: number | null }} run */
const wantedStep = ({ numbers, at }) => Math.min(at ?? Infinity, numbers.length - 1);

/**
 * Moves within the run that is being loaded, so that no key press is lost.
 * @param {number} steps
 */
export function moveInAddress(steps) {
  if (!location.hash) return;
  const run = runOfFragment(location.hash);
  const at = Math.max(0, Math.min(wantedStep(run) + steps, run.numbers.length - 1));
  history.replaceState(null, "", `${location.pathname}${location.search}${fragmentOf(run, at)}`);
}

/**
 * Opens an address at the user's request.
 * @param {string} target A fragment alone refers to the open model.
 */
export function visit(target) {
  const address = target.startsWith("#") ? addressOf(target) : target;
  announce("user");
  if (new URL(address, location.href).href !== location.href) history.pushState(null, "", address);
  return load();
}

/**
 * Shows another state of the same run. The browser's history keeps one entry for each run.
 * @param {number} at
 */
export function showStep(at) {
  if (!isOpen()) return;
  const step = Math.max(0, Math.min(at, lastStep()));
  history.replaceState(null, "", addressOf(fragmentOf(page, step)));
  Object.assign(page, { at: step, bounds: null });
  // The latest input wins, so a load that is under way is abandoned.
  loads();
  setLoading(false);
  announce("step");
}

/**
 * Appends actions to the run, and shows its new end.
 * @param {number[]} actions
 * @param {() => boolean} isWanted Asked when the states have arrived.
 */
export async function extend(actions, isWanted) {
  const [isLatest, longer] = [loads(), { numbers: [...page.numbers, ...actions], cycle: null, property: null }];
  const at = longer.numbers.length - 1;
  setLoading(false);
  const run = await fetchRun(page.selection ?? "", longer, page.run.states);
  if (!isLatest() || !isWanted()) return;
  Object.assign(page, longer, { run, at, bounds: null });
  history.replaceState(null, "", addressOf(fragmentOf(page)));
  announce("run");
  announce("step");
}

/**
 * Like `showStep`, at the user's request.
 * @param {number} at
 */
export function move(at) {
  announce("user");
  showStep(at);
}

/**
 * The fragment of the run that continues from the current state with this action.
 * @param {number} number
 */
export const continued = (number) => fragmentOf({ numbers: [...page.numbers.slice(0, page.at + 1), number], cycle: null });

export function requestBounds() {
  const isLatest = boundRequests();
  setTimeout(async () => {
    if (page.isPlaying || page.selection == null || !isLatest()) return;
    const run = { numbers: page.numbers.slice(0, page.at + 1), cycle: null };
    // The page works without them, and the next step reports a lasting error.
    const bounds = await ask(runUrl("bounds", page.selection, run)).catch(() => []);
    await afterClick();
    if (!isLatest() || !isOpen()) return;
    page.bounds = bounds;
    announce("bounds");
  }, BOUNDS_DELAY);
}

subscribe("step", requestBounds);
addEventListener("popstate", () => {
  announce("user");
  load();
});
