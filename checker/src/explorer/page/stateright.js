// Fills Stateright's page from Quorate's server. This code runs before Stateright's own script, whose
// requests it suppresses. Alone, that script says that a property holds whenever it has no run for it.

import { fragmentOfEvidence, fragmentWith, runOfFragment, selectionOf } from "./address.js";
import { showCards } from "./cards.js";
import { $, afterClick, attempt, complain, fill, h, newTickets, patch, reveal, showLoading } from "./dom.js";
import { explanationOf, headlineOf, isSafety, mutantNotes, rankedViolations, showGuide, showNotation, showQualifications } from "./findings.js";
import { pinNames } from "./lanes.js";
import { showLogs } from "./logs.js";
import { apiUrl, ask, fetchDiagram, fetchRun, nameModel, refuseAddress, runUrl, sharedStates, untilNextPoll } from "./source.js";
import { showChoices, showInitialStates, showVerdicts } from "./stateright-lists.js";
import { fragmentWithOffset, stepsOf } from "./stateright-steps.js";

/** @typedef {import("./address.js").RunNumbers} RunNumbers */
/** @typedef {import("./stateright-steps.js").Step} Step */

const INITIAL = "#/steps/0";
const DIAGRAM_WIDTH = 660;
/** @type {Record<string, number>} The steps by which Stateright's keys move back. */
const KEYS = { ArrowUp: 1, k: 1, ArrowDown: -1, j: -1 };

/** Stateright's view model. */
const app = () => Reflect.get(window, "app");
const selection = () => selectionOf(location.search);
const [loads, polls, selections] = [newTickets(), newTickets(), newTickets()];

/** @type {Subject} */
let subject;
/** False at first, and after an error. The server may then be another one, with other verdicts. */
let isConnected = false;
/** @type {StatusResponse | null} */
let latest = null;
/** @type {{ numbers: RunNumbers, run: Run, steps: Step[], diagram: string | null } | null} The run on the page. */
let shown = null;
/** Only an address without a run lets the search open its counterexample. */
let mayOpenRun = location.hash === "";

/** The run of the address, and the number of steps from the selected state to its end. */
function readAddress() {
  const { numbers, cycle, property } = runOfFragment(location.hash);
  const given = Number(new URLSearchParams(location.hash.split("?")[1]).get("offset")) || 0;
  const offset = /^#\/steps\/?(\?|$)/.test(location.hash) ? 1 : Math.max(0, Math.min(given, numbers.length));
  return { numbers: { numbers, cycle, property }, offset };
}

/** The index of the selected state, which is -1 for "Pre-init". */
const selectedStep = () => readAddress().numbers.numbers.length - 1 - readAddress().offset;
const isShown = () => shown != null && fragmentWith(shown.numbers) === fragmentWith(readAddress().numbers);
const diagramBox = () => /** @type {HTMLElement} */ (document.querySelector(".hscroll"));
const pathList = () => /** @type {HTMLElement} */ (document.querySelector(".path-list"));

/** Shows what the address names. The last navigation wins. */
async function showAddress() {
  const isLatest = loads();
  try {
    if (!isConnected) {
      subject = await ask(apiUrl("subject", selection()));
      isConnected = true;
      showNotation(subject);
      showSubject();
      await poll();
      if (!isLatest()) return;
    }
    if (!isShown()) {
      showLoading(true);
      const { numbers } = readAddress();
      const known = shown ? sharedStates(shown.run, shown.numbers, numbers.numbers) : [];
      const run = await fetchRun(selection(), numbers, known);
      if (!isLatest()) return;
      // The old diagram stays until the new one arrives, so that its box keeps its scrolling.
      shown = { numbers, run, steps: stepsOf(run, numbers, subject), diagram: shown?.diagram ?? null };
      app().farthestStep(shown.steps.at(-1));
      showStatus();
      attempt(draw)();
    }
    showLoading(false);
    complain(null);
    document.querySelector("main")?.removeAttribute("hidden");
    showSelected();
    showNext();
    revealStep();
  } catch (error) {
    if (isLatest()) refuse(error);
  }
}

/**
 * The page must show neither another run than its address names, nor the verdicts of a server that has stopped.
 * @param {unknown} error
 */
function refuse(error) {
  loads();
  polls();
  isConnected = false;
  shown = null;
  latest = null;
  showLoading(false);
  refuseAddress(error);
  document.querySelector("main")?.setAttribute("hidden", "");
}

function showSubject() {
  const { model, instance, bounds, mutant } = subject.about;
  fill($("about"), h("b", {}, mutant ? `${model}, mutant ${mutant.mutant}` : model), `: ${bounds || instance}`);
  showGuide(subject, selection());
}

function showNext() {
  if (!shown) return;
  const at = selectedStep();
  if (at < 0) showInitialStates(shown.run.initial_states);
  else showChoices(shown.run.states[at], shown.numbers.numbers.slice(0, at + 1));
  $("choices").scrollTo(0, 0);
}

function revealStep() {
  const selected = pathList().querySelector(".is-selected-state");
  if (selected) reveal(pathList(), selected, 20);
}

/** Fetches the diagram of the whole run, which all of its steps share. */
async function draw() {
  const drawn = shown;
  if (!drawn) return;
  drawn.diagram = await fetchDiagram(selection(), drawn.numbers, { width: DIAGRAM_WIDTH, colours: "dark" });
  await afterClick();
  if (drawn === shown && isShown()) showSelected();
}

function showSelected() {
  if (!shown) return;
  const [{ run, steps, diagram }, at] = [shown, selectedStep()];
  const [step, state] = [steps[at + 1], run.states[at]];
  const hasCards = state?.panels.length > 1;
  if (diagram && state) step.svg = diagram;
  app().selectedStep(step);
  $("current").hidden = !state;
  for (const id of ["panels", "surroundings"]) $(id).hidden = !hasCards;
  /** @type {HTMLElement} */ (diagramBox().nextElementSibling).hidden = hasCards && !app().isCompleteState();
  if (!state) return;
  const view = { state, previous: run.states[at - 1] ?? null };
  showLogs(view);
  showCards(view);
  showViolation();
  const events = (state.events ?? []).map((event) => h("li", {}, event));
  fill($("events"), h("b", {}, state.action ? `${at}. ${state.action.words}` : "The initial state"), events.length > 0 && h("ul", {}, events));
  markRow(at);
  if (!hasCards || app().isCompleteState()) attempt(() => showPlain(step, at))();
}

function showViolation() {
  if (!shown || !isShown()) return;
  const violation = rankedViolations(shown.run, subject, shown.numbers.property).at(0);
  const [at, search] = [selectedStep(), latest?.search ?? null];
  const cycle = violation && !isSafety(subject.claims[violation.claim]) ? shown.run.cycle : null;
  const isReached = violation && at >= (cycle ?? violation.step);
  const culprit = isReached && isSafety(subject.claims[violation.claim]) ? `Step ${violation.step} of this run` : "This run";
  patch($("headline"), headlineOf(shown.run, shown.numbers, search, subject));
  patch($("violated"), isReached && `✗ ${culprit} violates “${subject.claims[violation.claim].title}”.`);
  patch($("explanation"), violation?.step === at && explanationOf(violation, shown.numbers, search, subject));
}

/** @param {number} at */
function markRow(at) {
  if (!diagramBox().querySelector(".names")) pinNames(diagramBox());
  for (const row of /** @type {NodeListOf<SVGElement>} */ (diagramBox().querySelectorAll(".quorate-beat"))) {
    row.classList.toggle("here", Number(row.dataset.step) === at);
    row.onclick = () => moveBack(at - Number(row.dataset.step));
  }
  const row = diagramBox().querySelector(".here");
  if (row) reveal(diagramBox(), row, 56);
}

/**
 * Adds the model's own text and picture of a state, as Stateright's server would show them.
 * @param {Step} step
 * @param {number} at
 */
async function showPlain(step, at) {
  const isLatest = selections();
  const numbers = readAddress().numbers.numbers.slice(0, at + 1);
  /** @type {Plain} */
  const plain = await ask(runUrl("plain", selection(), { numbers, cycle: null }));
  Object.assign(step, { state: plain.state, outcome: plain.outcome ?? undefined, svg: step.svg ?? plain.svg ?? undefined });
  if (!isLatest() || app().selectedStep() !== step) return;
  app().selectedStep(step);
  markRow(at);
}

/**
 * Moves within the run of the address, which may not have arrived yet.
 * @param {number} steps
 */
function moveBack(steps) {
  const { numbers, offset } = readAddress();
  location.hash = fragmentWithOffset(numbers, Math.max(0, Math.min(offset + steps, numbers.numbers.length)));
}

function showStatus() {
  const response = latest;
  if (!response) return;
  showVerdicts(response, subject, shown?.run.states.at(-1));
  patch($("mutant"), mutantNotes(response.search, subject));
  showQualifications(response.search, subject);
  showViolation();
}

/** Keeps asking for the status, so that the page also notices a stopped or restarted server. */
async function poll() {
  const isLatest = polls();
  /** @type {StatusResponse} */
  let response;
  try {
    response = await ask(`/.status?${selection()}`);
  } catch (error) {
    if (isLatest()) refuse(error);
    return;
  }
  await afterClick();
  if (!isLatest()) return;
  if (JSON.stringify(latest) !== JSON.stringify(response)) {
    latest = response;
    showStatus();
  }
  if (response.opens != null && mayOpenRun) location.hash = fragmentOfEvidence(response.opens, response.search.claim);
  untilNextPoll(response.is_running).then(() => (isLatest() ? poll() : undefined));
}

/** Puts the choices first, and replaces the lists that Stateright's script would rebuild on each update. */
function arrangeLeftColumn() {
  const column = /** @type {HTMLElement} */ (document.querySelector(".main-flex-left"));
  const [status, statusList, properties, global, verdicts, path, steps, next, choices] = [...column.children];
  for (const replaced of [statusList, global, choices]) replaced.remove();
  const invitation = "Click a choice to take that step, or click an underlined property to see its run.";
  column.prepend(next, h("p", { id: "invitation" }, invitation), h("div", { id: "choices", tabindex: -1 }), path, steps, properties);
  verdicts.replaceWith(h("ul", { id: "verdicts", tabindex: -1 }), h("div", { id: "qualifications" }));
  status.querySelector("h2")?.after(h("span", { id: "status" }));
  status.id = "status-row";
  column.append(status);
}

function addElements() {
  arrangeLeftColumn();
  const parts = ["headline", "violated", "explanation", "events", "logs", "panels", "surroundings", "notation"];
  diagramBox().before(h("div", { id: "current", hidden: true }, parts.map((id) => h("div", { id, class: id === "notation" && "why" }))));
  document.querySelector(".main-flex-right")?.prepend(h("div", { id: "subject" }, h("p", { id: "about" }), h("div", { id: "mutant" })));
  document.querySelector(".header-links-container")?.prepend(h("a", { id: "guide", target: "_blank", hidden: true }, "Guide to this model"));
  document.querySelector("header")?.append(h("p", { id: "loading", role: "status", hidden: true }, "Loading …"));
  document.querySelector("header")?.after(h("p", { id: "error", role: "alert", hidden: true }));
  document.head.append(h("link", { rel: "icon", href: "data:," }));
  document.querySelector("h1 a")?.setAttribute("href", INITIAL);
  // The diagram counts only the steps after "Init".
  pathList().setAttribute("start", "-1");
  // The verdicts of a search take space from the list.
  new ResizeObserver(revealStep).observe(pathList());
}

function handleInput() {
  app().isSameStateAsSelected = () => false;
  app().isCompleteState.subscribe(() => isShown() && showSelected());
  app().onKeyDown = (/** @type {unknown} */ _, /** @type {KeyboardEvent} */ event) => {
    if (!KEYS[event.key] || event.ctrlKey || event.altKey || event.metaKey) return true;
    moveBack(KEYS[event.key]);
  };
  // Chromium does not follow a link on a quick second click, although the link is another one by then.
  addEventListener("click", (event) => {
    const fragment = /** @type {Element} */ (event.target).closest("a[href^='#']")?.getAttribute("href");
    if (fragment && event.detail > 1) location.hash = fragment;
  });
  Reflect.set(window, "runToCompletion", attempt(async () => {
    await ask(apiUrl("search", selection()), "POST");
    await poll();
  }));
}

async function start() {
  window.onhashchange = null;
  addElements();
  handleInput();
  try {
    await nameModel();
  } catch (error) {
    return refuse(error);
  }
  if (location.hash === "") history.replaceState(null, "", INITIAL);
  addEventListener("hashchange", () => {
    mayOpenRun = false;
    showAddress();
  });
  await showAddress();
}

const plainFetch = window.fetch.bind(window);
/** Stateright's requests have no query. They never get a response. */
window.fetch = (address, options) => (/^\/\.(states|status$)/.test(String(address)) ? new Promise(() => {}) : plainFetch(address, options));
// Stateright's script has run by then.
queueMicrotask(start);
