// Keeps the page's state and its URL in step.

import { addressOfStop, fragmentOf, readRun, selectionOf } from "./address.js";
import { $, complain, h, newTickets } from "./dom.js";
import { ask, fetchRun, fetchSubject, fetchTour, recording, runUrl } from "./source.js";
import { announce, isOpen, lastStep, page, subscribe } from "./store.js";

/** Holding an arrow key must not request the bounds of every state. In milliseconds. */
const BOUNDS_DELAY = 80;

const loads = newTickets();
const boundRequests = newTickets();

/** Shows what the URL names. */
export async function load() {
  const isLatest = loads();
  try {
    const change = await prepare();
    if (!isLatest()) return;
    complain(null);
    change();
  } catch (error) {
    if (!isLatest()) return;
    complain(error);
    if (location.hash) $("error").append(" ", h("a", { href: `${location.pathname}${location.search}` }, "Open the model without this run."));
  }
}

/** An instance, a mutant, a parameter or free play without a model refers to the model on the command line. */
async function completeQuery() {
  const given = new URLSearchParams(location.search);
  const isNamed = given.has("instance") || given.has("mutant");
  if (given.has("model") || !(isNamed || [...given.keys()].some((key) => key.startsWith("--") || key === "play"))) return;
  const first = new URLSearchParams((await ask("/api/parameters"))?.query);
  const query = new URLSearchParams([...first].filter(([key]) => key === "model" || !isNamed));
  for (const [key, value] of given) query.set(key, value);
  history.replaceState(null, "", `?${query}${location.hash}`);
}

/** @param {string} fragment A run of the open model. */
export const addressOf = (fragment) => `${location.pathname}${page.query}${fragment}`;

/** Fetches what the URL needs, and returns the function that shows it. */
async function prepare() {
  const isBare = !location.search && !location.hash;
  if (!recording && (location.search === "?front" || (isBare && (await ask("/api/front")).shows_cards))) {
    return () => {
      page.selection = null;
      document.body.dataset.view = "front";
      announce("front");
    };
  }
  const [first] = recording?.runs ?? [];
  if (first && !location.hash) history.replaceState(null, "", `?${first.query}#/steps/${first.numbers}`);
  if (!recording) await completeQuery();
  const tour = await fetchTour(location.search);
  const startsTour = tour?.stops.length && (isBare || !location.hash);
  if (startsTour) history.replaceState(null, "", addressOfStop(tour.stops[0]));
  const [query, selection] = [location.search, selectionOf(location.search)];
  const { numbers, cycle, at } = readRun(location.hash.replace(/^#(\/steps\/)?/, ""));
  if (numbers.some(Number.isNaN)) throw new Error(`Invalid run “${location.hash}”: expected numbers such as #/steps/0/3/1.`);
  // Without a run, the subject opens again, so that a mutant goes to its counterexample.
  const opened = selection === page.selection && location.hash ? null : await fetchSubject(selection);
  const shown = Math.min(at ?? Infinity, numbers.length - 1);
  const shared = selection === page.selection ? [...numbers, NaN].findIndex((number, step) => number !== page.numbers[step]) : 0;
  const run = await fetchRun(selection, { numbers, cycle }, shown, page.run.states.slice(0, shared));
  return () => {
    Object.assign(page, { selection, query, tour, run, numbers, cycle, at: shown, bounds: null });
    document.body.dataset.view = "model";
    if (opened) {
      [page.subject, page.parameters, page.search] = opened;
      announce("subject");
    }
    announce("run");
    announce("step");
  };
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
  const { states } = page.run;
  if (!states[step] || (step > 0 && !states[step - 1])) return load();
  Object.assign(page, { at: step, bounds: null });
  // The latest input wins, so a load that is under way is abandoned.
  loads();
  complain(null);
  announce("step");
}

/**
 * Appends actions to the run, and shows its new end.
 * @param {number[]} actions
 * @param {() => boolean} isWanted Asked when the states have arrived.
 */
export async function extend(actions, isWanted) {
  const [isLatest, longer] = [loads(), { numbers: [...page.numbers, ...actions], cycle: null }];
  const at = longer.numbers.length - 1;
  const run = await fetchRun(page.selection ?? "", longer, at, page.run.states);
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
    if (recording || page.isPlaying || page.selection == null || !isLatest()) return;
    const run = { numbers: page.numbers.slice(0, page.at + 1), cycle: null };
    // The page works without them, and the next step reports a lasting error.
    const bounds = await ask(runUrl("bounds", page.selection, run)).catch(() => []);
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
