// The background search: starts it, shows its progress, and opens the run that it finds.

import { fragmentOfEvidence } from "./address.js";
import { $, afterClick, attempt, count, fill, h, newTickets, patch } from "./dom.js";
import { mutantNotes } from "./findings.js";
import { closeModel, load, visit } from "./navigation.js";
import { apiUrl, ask, untilNextPoll } from "./source.js";
import { announce, page, subscribe } from "./store.js";

const watches = newTickets();
/** @type {number | null} The property whose run opens when the search ends. */
let followed = null;
/** Whether the user has asked for that run. Otherwise only a counterexample opens. */
let isRequested = false;

/** The position of the property that the open mutant must violate, or -1. */
export const mutantProperty = () => page.subject.claims.findIndex(({ name }) => name === page.subject.about.mutant?.breaks);

/**
 * Opens a property's example or counterexample, and searches for it if necessary.
 * @param {number | null} place Null checks all properties.
 */
export async function find(place) {
  const known = place == null ? null : page.search?.verdicts[place];
  if (known?.run) return visit(fragmentOfEvidence(known.run, place));
  followed = place;
  isRequested = true;
  return watch(startSearch(place));
}

/** @param {number | null} claim */
const startSearch = (claim) => ask(apiUrl("search", page.selection ?? "", { claim }), "POST");

/**
 * Keeps asking for the search's progress, so that the page also notices a stopped or restarted server.
 * @param {Promise<Search>} first
 */
async function watch(first) {
  const [isLatest, selection] = [watches(), page.selection ?? ""];
  try {
    for (let response = first; ; response = ask(apiUrl("search", selection))) {
      const search = await response;
      await afterClick();
      if (!isLatest()) return;
      if (JSON.stringify(search) !== JSON.stringify(page.search)) {
        page.search = search;
        announce("search");
      }
      if (!search.running) openFollowed(search);
      await untilNextPoll(search.running);
      if (!isLatest()) return;
    }
  } catch (error) {
    if (isLatest()) closeModel(error);
  }
}

/** @param {Search} search */
function openFollowed(search) {
  const verdict = followed == null ? null : search.verdicts[followed];
  const run = isRequested || !verdict?.holds ? verdict?.run : null;
  const fragment = run && fragmentOfEvidence(run, followed);
  followed = null;
  if (!fragment) return;
  // The back button must skip the address without a run, which would search again.
  history[location.hash ? "pushState" : "replaceState"](null, "", fragment);
  load();
}

/** @param {Search} search */
const size = ({ states, depth, seconds }) => `${count(states)} states, depth ${depth}, ${seconds.toFixed(1)} s`;

/** @param {Search} search */
function progress(search) {
  const goal = search.claim == null ? "all properties" : page.subject.claims[search.claim].title;
  const stop = attempt(() => ask(apiUrl("stop", page.selection ?? ""), "POST"));
  return [
    h("progress", { "aria-label": "searching" }),
    h("button", { "data-key": "stop", onclick: stop }, "stop"),
    ` Searching (${goal}): `, size(search),
  ];
}

/**
 * Explains why a mutant is not at its counterexample.
 * @param {Search} search
 */
function mutantFinding(search) {
  const place = mutantProperty();
  if (place < 0) return [];
  const [{ title }, verdict] = [page.subject.claims[place], search.verdicts[place]];
  const isViolated = page.run.states.some((state) => state.claims[place].standing === "violated");
  if (verdict && (isViolated || verdict.run || verdict.holds)) return [];
  if (verdict) {
    const why = ` in none of its ${count(verdict.states)} states. No single run shows this, so there is no counterexample to open.`;
    return [h("strong", {}, "violated (expected): "), `The mutant reaches “${title}”${why}`];
  }
  if (search.running && search.claim === place) return progress(search);
  if (page.numbers.length > 1) return [];
  const why = search.stopped ? `The search stopped ${search.stopped}. ` : "";
  return [why, h("button", { "data-key": "find", onclick: attempt(() => find(place)) }, "search for the mutant’s counterexample")];
}

function showSearch() {
  const { search } = page;
  if (!search) return [$("search"), $("finding")].forEach((part) => fill(part));
  const ended = search.verdicts.every(Boolean) ? "visited every state" : "ended without deciding every property";
  const outcome = search.exhausted ? ended : search.stopped && `stopped ${search.stopped}`;
  const check = h("button", { "data-key": "check", onclick: attempt(() => find(null)) }, "check all properties");
  patch($("search"), search.running ? progress(search) : [outcome && `The search ${outcome}: ${size(search)}. `, check]);
  patch($("finding"), mutantFinding(search));
  patch($("mutant"), mutantNotes(page.run.violations?.some(({ claim }) => claim === mutantProperty()) ? null : search, page.subject));
}

/** A mutant without a run in its address opens at its counterexample. */
function resume() {
  const [{ search }, place] = [page, mutantProperty()];
  followed = null;
  if (!search) return watches();
  const wantsRun = place >= 0 && !location.hash;
  if (wantsRun) followed = place;
  isRequested = false;
  return watch(wantsRun && !search.verdicts[place] ? startSearch(place) : Promise.resolve(search));
}

subscribe("search", showSearch);
subscribe("run", showSearch);
subscribe("subject", attempt(resume));
subscribe("front", watches);
subscribe("error", watches);
subscribe("user", () => (followed = null));
