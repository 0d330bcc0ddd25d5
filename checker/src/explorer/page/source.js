// Fetches data from the server.

import { $, complain, h } from "./dom.js";

/** @typedef {import("./address.js").RunNumbers} RunNumbers */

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

/** The error for a query that names an unknown model, or the model of a program with other rules. */
class WrongQuery extends Error {}

/** The routes that know only the query, and no run. */
const OF_QUERY = /^\/api\/(subject|parameters|search|tour)\?/;

/**
 * Shows why an address cannot be opened, with a link to one that can.
 * @param {unknown} error
 */
export function refuseAddress(error) {
  complain(error);
  const keepsQuery = location.hash && !(error instanceof WrongQuery);
  const href = `${location.pathname}${keepsQuery ? location.search : ""}`;
  $("error").append(" ", h("a", { href }, keepsQuery ? "Open the model without this run." : "Open the model of this Explorer."));
}

/** @param {string} url */
export async function ask(url, method = "GET") {
  const response = await fetch(url, { method }).catch(() => {
    throw new Error("The Explorer does not respond. Start it again, and reload this page.");
  });
  const body = await response.json();
  if (!response.ok && OF_QUERY.test(url)) throw new WrongQuery(body.error);
  if (!response.ok) throw new Error(body.error);
  return body;
}

/** The milliseconds between two requests for a search's progress, while it runs and otherwise. */
const [POLL_RUNNING, POLL_IDLE] = [250, 3000];

/** @param {boolean} isRunning */
export const untilNextPoll = (isRunning) => new Promise((resolve) => setTimeout(resolve, isRunning ? POLL_RUNNING : POLL_IDLE));

/**
 * @param {string} selection
 * @returns {Promise<[Subject, ModelParameters | null, Search]>}
 */
export async function fetchSubject(selection) {
  /** @param {string} route */
  const get = (route) => ask(apiUrl(route, selection));
  return Promise.all([get("subject"), get("parameters"), get("search")]);
}

/**
 * Marks each delivery whose message the run has delivered already, and which has stayed in flight.
 * @param {State[]} states
 * @param {number[]} numbers
 */
function markRepetitions(states, numbers) {
  /** @param {InFlight} message */
  const keyOf = ({ from, to, words }) => `${from} ${to} ${words}`;
  /** @type {string[]} */
  let delivered = [];
  states.forEach((state, at) => {
    const inFlight = new Set(state.scene?.messages.map(keyOf));
    delivered = delivered.filter((key) => inFlight.has(key));
    const deliveries = state.next.flatMap((next) => (next.intervention?.type === "deliver" ? [{ next, key: keyOf(next.intervention) }] : []));
    for (const { next, key } of deliveries) next.isRepetition = delivered.includes(key);
    const taken = deliveries.find(({ next }) => next.number != null && next.number === numbers[at + 1]);
    if (taken) delivered.push(taken.key);
  });
}

/**
 * @param {string} selection
 * @param {RunNumbers} numbers
 * @param {State[]} known The first states of this run, which the page already has.
 */
export async function fetchRun(selection, numbers, known) {
  // A cycle changes the status of the properties in its states.
  const from = numbers.cycle != null ? 0 : Math.min(known.length, numbers.numbers.length - 1);
  /** @param {string} route */
  const get = (route) => ask(runUrl(route, `${selection}&from=${from}`, numbers));
  /** @type {[Run, Picture[]]} */
  const [run, pictures] = await Promise.all([get("run"), get("scenes")]);
  run.states.forEach((state, at) => {
    state.scene = pictures[at].scene;
    state.next.forEach((next, place) => {
      next.intervention = pictures[at].interventions[place];
      next.isReceiverDown = next.intervention?.type === "deliver" && state.panels[next.intervention.to]?.down;
    });
  });
  run.states.unshift(...known.slice(0, from));
  markRepetitions(run.states, numbers.numbers);
  return run;
}

/**
 * The states of `run` with which another run begins.
 * @param {Run} run
 * @param {RunNumbers} own The numbers of `run`.
 * @param {number[]} other
 */
export function sharedStates(run, own, other) {
  const shared = [...other, NaN].findIndex((number, step) => number !== own.numbers[step]);
  return own.cycle == null ? run.states.slice(0, shared) : [];
}

/** Makes the address name its model and size, so that a copy of it opens no other model. */
export async function nameModel() {
  const given = new URLSearchParams(location.search);
  if (given.has("model")) return;
  const { query } = await ask("/api/front");
  // An instance, a mutant or a parameter refers to the model on the command line.
  const isNamed = given.has("instance") || given.has("mutant");
  const named = new URLSearchParams([...new URLSearchParams(query ?? "")].filter(([key]) => ["model", "variant"].includes(key) || !isNamed));
  for (const [key, value] of new URLSearchParams(location.search)) named.set(key, value);
  named.delete("front");
  if (query) history.replaceState(null, "", `?${named}${location.hash}`);
}

/**
 * The sequence diagram as SVG, or nothing if the model draws none.
 * @param {string} selection
 * @param {RunNumbers} run
 * @param {{ width: number, colours: string }} look
 */
export async function fetchDiagram(selection, run, look) {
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
  return ask(apiUrl("tour", query));
}
