// Fetches data from the server. A page of a report has no server, and reads its recording instead.

import { selectionOf, writeRun } from "./address.js";

/** @typedef {import("./address.js").RunNumbers} RunNumbers */

/** In free play, the page holds this many states before and after the current one. */
const WINDOW = { before: 20, after: 10 };

/** @param {string} selection */
const selectsFreePlay = (selection) => new URLSearchParams(selection).has("play");

/** @type {Recording | null} */
export const recording = JSON.parse(document.getElementById("recording")?.textContent ?? "null");

/**
 * @param {string} route
 * @param {string} selection
 * @param {Record<string, string | number | null>} parameters
 */
export function apiUrl(route, selection, parameters = {}) {
  const query = new URLSearchParams(selection);
  for (const [name, value] of Object.entries(parameters)) {
    if (value != null) query.set(name, String(value));
  }
  return `/api/${route}?${query}`;
}

/**
 * @param {string} route
 * @param {string} selection
 * @param {RunNumbers} run
 */
export const runUrl = (route, selection, { numbers, cycle }) => apiUrl(`${route}/${numbers.join("/")}`, selection, { cycle });

/** @param {string} url */
export async function ask(url, method = "GET") {
  const response = await fetch(url, { method }).catch(() => {
    throw new Error("The Explorer does not respond. Start it again, and reload this page.");
  });
  const body = await response.json();
  if (!response.ok) throw new Error(body.error);
  return body;
}

/**
 * @param {string} selection
 * @param {RunNumbers} [run] Without it, any run of the selection.
 */
function recorded(selection, run) {
  const found = recording?.runs.find((it) => selectionOf(it.query) === selection && (!run || it.numbers === writeRun(run)));
  if (!found) throw new Error("This report does not contain the run in the address.");
  return found;
}

/**
 * @param {string} selection
 * @returns {Promise<[Subject, ModelParameters | null, Search | null]>}
 */
export async function fetchSubject(selection) {
  if (recording) return [recorded(selection).subject, null, null];
  /** @param {string} route */
  const get = (route) => ask(apiUrl(route, selection));
  return Promise.all([get("subject"), get("parameters"), selectsFreePlay(selection) ? null : get("search")]);
}

/**
 * The states of a run of free play around a step. The others are holes in the array.
 * @param {string} selection
 * @param {number[]} numbers
 * @param {number} at
 * @param {State[]} known
 * @returns {Promise<Run>}
 */
async function fetchWindow(selection, numbers, at, known) {
  const [first, last] = [Math.max(0, at - WINDOW.before), Math.min(at + WINDOW.after, numbers.length - 1)];
  /** @type {State[]} */
  const states = [];
  let from = first;
  for (; from < last && known[from]; from++) states[from] = known[from];
  /** @type {RunWindow} */
  const rest = await ask(runUrl("window", `${selection}&from=${from}`, { numbers: numbers.slice(0, last + 1), cycle: null }));
  for (const state of rest.states) {
    state.next.forEach((next, place) => (next.intervention = state.interventions[place]));
    states[from++] = state;
  }
  return { states, first, initial_states: rest.initial_states };
}

/**
 * @param {string} selection
 * @param {RunNumbers} numbers
 * @param {number} shown The step whose state the page needs.
 * @param {State[]} known States of this run that the page already has.
 */
export async function fetchRun(selection, numbers, shown, known) {
  if (!recording && selectsFreePlay(selection)) return fetchWindow(selection, numbers.numbers, shown, known);
  /** @type {[Run, Picture[]]} */
  const [run, pictures] = recording
    ? [recorded(selection, numbers).run, recorded(selection, numbers).scenes]
    : await Promise.all([ask(runUrl("run", selection, numbers)), ask(runUrl("scenes", selection, numbers))]);
  run.states.forEach((state, at) => {
    state.scene = pictures[at].scene;
    state.next.forEach((next, place) => (next.intervention = pictures[at].interventions[place]));
  });
  return run;
}

/**
 * The sequence diagram as SVG, or nothing if the model draws none.
 * @param {string} selection
 * @param {RunNumbers} run
 * @param {{ width: number, colours: string }} look
 */
export async function fetchDiagram(selection, run, look) {
  if (recording) return recorded(selection, run).diagram;
  const query = `${selection}&width=${look.width}&colours=${look.colours}&missing=empty`;
  const response = await fetch(runUrl("diagram", query, run));
  return response.ok ? response.text() : null;
}

/**
 * @param {string} query
 * @returns {Promise<Tour | null>}
 */
export async function fetchTour(query) {
  if (!new URLSearchParams(query).has("tour")) return null;
  return recording ? recording.tour : ask(apiUrl("tour", query));
}
